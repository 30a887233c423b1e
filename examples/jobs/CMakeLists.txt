# Against an installed Quorate: cmake -B build && cmake --build build && build/jobs --help
cmake_minimum_required(VERSION 4.4)
project(jobs LANGUAGES CXX)
find_package(quorate REQUIRED COMPONENTS service OPTIONAL_COMPONENTS sim realsim)
find_package(SQLite3 3.37 REQUIRED)

add_executable(first_jobs first.cc)
target_link_libraries(first_jobs PRIVATE quorate::service SQLite3::SQLite3)

add_executable(jobs main.cc)
target_link_libraries(jobs PRIVATE quorate::service SQLite3::SQLite3)

if(TARGET quorate::sim)
  add_executable(jobs_sim simulate.cc)
  target_link_libraries(jobs_sim PRIVATE quorate::sim SQLite3::SQLite3)
endif()

if(TARGET quorate::realsim)
  add_executable(jobs_servers_sim simulate_servers.cc)
  target_link_libraries(jobs_servers_sim PRIVATE quorate::realsim SQLite3::SQLite3)
endif()
