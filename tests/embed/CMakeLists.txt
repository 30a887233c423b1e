# A user's project against an installed Quorate, whose examples are in EXAMPLES.
cmake_minimum_required(VERSION 3.25)
project(embed LANGUAGES CXX)
enable_testing()
find_package(quorate REQUIRED)

add_subdirectory(${EXAMPLES} examples)
add_test(NAME service COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/service_test $<TARGET_FILE:store> $<TARGET_FILE:tour>)
add_test(NAME store_sim COMMAND store_sim fuzz --seeds 10)
add_test(NAME embed COMMAND embed)
add_test(NAME sessions COMMAND sessions)
add_test(NAME members COMMAND members)
add_test(NAME file_store_test COMMAND file_store_test)
add_test(NAME bank COMMAND bank 40)

add_executable(released_store released_store.cc)
target_link_libraries(released_store PRIVATE quorate::sim quorate::storage quorate::net)
add_test(NAME released_store COMMAND released_store)
