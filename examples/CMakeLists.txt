# The examples, against an installed Quorate:
#
#   cmake -B build && cmake --build build && build/store/store --help
cmake_minimum_required(VERSION 4.4)
project(quorate_examples LANGUAGES CXX)

find_package(quorate REQUIRED COMPONENTS service OPTIONAL_COMPONENTS sim)

# A replicated store, as a project to copy.
add_subdirectory(store)

# Many groups in one process.
add_subdirectory(shards)

# A job queue on SQLite, with coroutines.
find_package(SQLite3 3.37)
if(SQLite3_FOUND)
  add_subdirectory(jobs)
endif()

# What the guide shows beyond that: callbacks, certificates, members, upgrades.
add_executable(tour tour.cc)
target_link_libraries(tour PRIVATE quorate::service)

# The parts one by one. A replicated counter: three members in one process.
add_executable(embed embed.cc)
target_link_libraries(embed PRIVATE quorate::storage quorate::net)

# The same with sessions, and a client that reaches them over TCP.
add_executable(sessions sessions.cc)
target_link_libraries(sessions PRIVATE quorate::storage quorate::net)

# The same counter, whose members change.
add_executable(members members.cc)
target_link_libraries(members PRIVATE quorate::storage quorate::net)

# A state machine of one's own under the simulator.
if(TARGET quorate::sim)
  add_executable(bank bank.cc)
  target_link_libraries(bank PRIVATE quorate::sim)
endif()

# A storage of one's own under the contract suite.
find_package(GTest)
if(GTest_FOUND)
  add_executable(file_store_test file_store/file_store.cc file_store/contract_test.cc)
  target_link_libraries(file_store_test PRIVATE quorate::paxos GTest::gtest_main)
endif()
