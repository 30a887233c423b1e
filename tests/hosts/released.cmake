# faults_test adds this to the project of a release, to build ledger_host with that release's libraries.
add_executable(released_host ${CMAKE_CURRENT_LIST_DIR}/ledger_host.cc)
target_link_libraries(released_host PRIVATE quorate::service)
