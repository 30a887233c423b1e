find_package(benchmark)
if(NOT benchmark_FOUND AND NOT QUORATE_TESTS)
  return()  # whoever only installs the programs needs none
endif()
add_subdirectory(${PROJECT_SOURCE_DIR}/tests/rig rig)

foreach(name IN ITEMS core_bench floor lockbench net_bench network_bench path_bench queue_bench snapshot_bench
    storage_bench)
  quorate_program(${name}
    LINK quorate::lockservice quorate_lock_sim CLI11::CLI11 Boost::json benchmark::benchmark)
  if(NOT QUORATE_TESTS)
    set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
endforeach()

# Of the product, these link only what a program that embeds the library does.
quorate_program(embedded_bench LINK quorate::service quorate_rig)
quorate_program(groups_bench LINK quorate::service)
if(NOT QUORATE_TESTS)
  set_target_properties(embedded_bench groups_bench PROPERTIES EXCLUDE_FROM_ALL ON)
endif()

# The servers and clients of bench/disk and bench/neighbours, and the program of bench/states.
find_package(SQLite3 3.37)
if(SQLite3_FOUND)
  quorate_program(disk_server LINK quorate::service quorate_rig SQLite3::SQLite3)
  quorate_program(slow_service LINK quorate::service quorate_rig SQLite3::SQLite3)
  quorate_program(state_bench LINK quorate::service SQLite3::SQLite3)
  if(NOT QUORATE_TESTS)
    set_target_properties(disk_server slow_service state_bench PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
endif()

target_link_libraries(network_bench PRIVATE quorate::service)
target_link_libraries(lockbench PRIVATE quorate_nemesis)
add_dependencies(lockbench disk_faults)

# What `./dev bench` needs.
add_custom_target(quorate_bench DEPENDS embedded_bench floor groups_bench lockbench lockcheck lockctl lockd
  network_bench)
