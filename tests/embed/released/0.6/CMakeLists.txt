# The programs that the README and the manual of release 0.6 show, against an installed Quorate. `examples` is the
# folder that 0.6 installed, and the other files hold snippets. Change nothing here but for a step in the changelog.
cmake_minimum_required(VERSION 3.25)
project(released LANGUAGES CXX)
find_package(quorate 0.6 REQUIRED COMPONENTS service OPTIONAL_COMPONENTS lockservice sim realsim)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

add_subdirectory(examples)

if(TARGET quorate::realsim)
  add_executable(fuzz_servers examples/store/fuzz.cc)
  target_compile_definitions(fuzz_servers PRIVATE SIMULATE=SimulateRealServers)
  target_link_libraries(fuzz_servers PRIVATE quorate::realsim)
endif()

if(TARGET quorate::sim AND TARGET quorate::lockservice)
  add_executable(levels levels.cc)
  target_link_libraries(levels PRIVATE quorate::service)

  add_executable(locks locks.cc)
  target_link_libraries(locks PRIVATE quorate::lockservice)

  add_library(headers OBJECT headers.cc)
  target_link_libraries(headers PRIVATE quorate::service quorate::lockservice quorate::sim)
endif()
