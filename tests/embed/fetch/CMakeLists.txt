# A user's project that takes Quorate from its repository: of all that is there, only what the program
# links to is built.
cmake_minimum_required(VERSION 4.4)
project(fetch LANGUAGES CXX)
enable_testing()

include(FetchContent)
set(QUORATE_COMPONENTS service)
FetchContent_Declare(quorate GIT_REPOSITORY ${REPOSITORY} GIT_TAG ${COMMIT})
FetchContent_MakeAvailable(quorate)

add_executable(fetch fetch.cc)
target_link_libraries(fetch PRIVATE quorate::paxos)
add_test(NAME fetch COMMAND fetch)

set(examples ${quorate_SOURCE_DIR}/examples)
add_executable(store ${examples}/store/main.cc)
target_link_libraries(store PRIVATE quorate::service)
add_executable(tour ${examples}/tour.cc)
target_link_libraries(tour PRIVATE quorate::service)
add_test(NAME service COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/../service_test $<TARGET_FILE:store> $<TARGET_FILE:tour>)
