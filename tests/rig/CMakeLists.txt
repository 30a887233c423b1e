# bench/ adds this folder, since benchmarks are also built without the tests.

add_library(quorate_rig STATIC cluster.cc process.cc load/latency.cc)
target_link_libraries(quorate_rig PUBLIC quorate::storage)
target_compile_options(quorate_rig PRIVATE ${QUORATE_TEST_OPTIONS})
quorate_in_pieces(quorate_rig)

# The load and the faults. They are compiled with lockbench, which needs the same large templates.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS load/*.cc nemesis/*.cc)
list(FILTER sources EXCLUDE REGEX "/latency.cc$")
add_library(quorate_nemesis INTERFACE)
target_sources(quorate_nemesis INTERFACE ${sources})
target_link_libraries(quorate_nemesis INTERFACE quorate_rig)

quorate_program(lockcheck LINK quorate::lockservice quorate_lock_sim CLI11::CLI11 Boost::json)

# Preloaded into servers whose disks are to fail.
add_library(disk_faults MODULE disk_faults.cc)
target_include_directories(disk_faults PRIVATE ${PROJECT_SOURCE_DIR})
set_target_properties(disk_faults PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})

if(NOT QUORATE_TESTS)
  set_target_properties(quorate_rig lockcheck disk_faults PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
