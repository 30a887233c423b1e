# Against an installed Quorate: cmake -B build && cmake --build build && build/store --help
cmake_minimum_required(VERSION 4.4)
project(store LANGUAGES CXX)
find_package(quorate REQUIRED COMPONENTS service OPTIONAL_COMPONENTS sim)

add_executable(kv kv.cc)
target_link_libraries(kv PRIVATE quorate::service)

add_executable(first first.cc)
target_link_libraries(first PRIVATE quorate::service)

add_executable(store main.cc)
target_link_libraries(store PRIVATE quorate::service)

if(TARGET quorate::sim)
  add_executable(store_sim simulate.cc)
  target_link_libraries(store_sim PRIVATE quorate::sim)

  add_executable(fuzz fuzz.cc)
  target_compile_definitions(fuzz PRIVATE SIMULATE=SimulateMachine)
  target_link_libraries(fuzz PRIVATE quorate::sim)
endif()
