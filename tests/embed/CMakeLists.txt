# A user's project against an installed Quorate, whose examples are in EXAMPLES.
cmake_minimum_required(VERSION 4.4)
project(embed LANGUAGES CXX)
enable_testing()
find_package(quorate 0.6 REQUIRED)  # a program that asks for a release gets any later one

add_subdirectory(${EXAMPLES} examples)
add_test(NAME service COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/service_test $<TARGET_FILE:store> $<TARGET_FILE:tour>)
add_test(NAME first COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/first_test $<TARGET_FILE:first> $<TARGET_FILE:first_jobs>)
add_test(NAME shards COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/shards_test $<TARGET_FILE:shards>)
add_test(NAME jobs COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/jobs_test $<TARGET_FILE:jobs>)
add_test(NAME jobs_sim COMMAND jobs_sim fuzz --seeds 3 --noise 30)
add_test(NAME jobs_servers_sim COMMAND jobs_servers_sim fuzz --seeds 3)
add_test(NAME store_sim COMMAND store_sim fuzz --seeds 10)
add_test(NAME embed COMMAND embed)
add_test(NAME sessions COMMAND sessions)
add_test(NAME members COMMAND members)
add_test(NAME file_store_test COMMAND file_store_test)
add_test(NAME bank COMMAND bank 40)

# All of every library links into a shared object.
file(CONFIGURE OUTPUT plugin.cc CONTENT "")
add_library(plugin SHARED ${CMAKE_CURRENT_BINARY_DIR}/plugin.cc)
set(libraries quorate::paxos quorate::storage quorate::net quorate::service quorate::lockservice quorate::sim)
target_link_libraries(plugin PRIVATE ${libraries})
# CMake's own WHOLE_ARCHIVE names a library again behind each one that needs it.
list(TRANSFORM libraries REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE files)
target_link_options(plugin PRIVATE LINKER:--whole-archive ${files} LINKER:--no-whole-archive)
