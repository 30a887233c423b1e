find_package(benchmark)
if(NOT benchmark_FOUND AND NOT QUORATE_TESTS)
  return()  # whoever only installs the programs needs none
endif()
foreach(name IN ITEMS core_bench floor lockbench lockcheck net_bench path_bench queue_bench snapshot_bench storage_bench)
  quorate_program(${name}
    LINK quorate::lockservice quorate_lock_sim CLI11::CLI11 Boost::json benchmark::benchmark)
  if(NOT QUORATE_TESTS)
    set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
endforeach()

# It links only what a program that embeds the library does.
quorate_program(embedded_bench LINK quorate::net quorate::storage)
target_sources(embedded_bench PRIVATE lockbench/latency.cc lockbench/process.cc)
if(NOT QUORATE_TESTS)
  set_target_properties(embedded_bench PROPERTIES EXCLUDE_FROM_ALL ON)
endif()

# What lockbench --nemesis has servers start with.
add_library(disk_faults MODULE disk_faults/disk_faults.cc)
target_include_directories(disk_faults PRIVATE ${PROJECT_SOURCE_DIR})
set_target_properties(disk_faults PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
if(NOT QUORATE_TESTS)
  set_target_properties(disk_faults PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
add_dependencies(lockbench disk_faults)

# What `./dev bench` needs.
add_custom_target(quorate_bench DEPENDS embedded_bench floor lockbench lockcheck lockctl lockd)
