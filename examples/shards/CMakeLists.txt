# Against an installed Quorate: cmake -B build && cmake --build build && build/shards --help
cmake_minimum_required(VERSION 4.4)
project(shards LANGUAGES CXX)
find_package(quorate REQUIRED COMPONENTS service)

add_executable(shards shards.cc)
target_link_libraries(shards PRIVATE quorate::service)
