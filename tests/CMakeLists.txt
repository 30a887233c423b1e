include(GoogleTest)
find_package(GTest REQUIRED)
find_package(SQLite3 3.37 REQUIRED)
add_compile_options(${QUORATE_TEST_OPTIONS})
if(QUORATE_UNITY)
  # Tests give short names to what they share, and others of their piece to locals.
  add_compile_options(-Wno-shadow)
endif()

# Releases below the floor are refused as peers, and so are upgraded all at once.
set(releases 0.1 0.2 0.3 0.4 0.5 0.6)
set(floor_release 0.6)
set(commits b7fad76822e1d18905187600786f3d34a5019d29 51a09808393d1495a7668f75aef2ed38ca34ad63
  4077156eaaa7c04b582307ca056dca01de161215 9cb2be6241b099ec97ec6f38bb7453290c926651
  cad0bf3f5218dfac8955e21b2b33f89773c2f2b1 82e0f7674ee1ee3c93e734981db092293935bd0a)
list(GET commits -1 last_commit)

# Where the tree and the programs are. A header, so that only the files that need it are compiled
# anew for another folder, and ccache serves the others. NAME_PATH is a program's path. NAME_WORD is the same
# as one word of a shell's line, whatever the path contains.
set(programs "")
foreach(program IN ITEMS lockd lockctl paxsim bank store_sim faulty_store_sim)
  string(TOUPPER ${program} name)
  set(path ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${program})
  string(REGEX REPLACE "[] !$&'()*<>?[`{|}]" [[\\\\\0]] word "${path}")
  string(APPEND programs "#define ${name}_PATH \"${path}\"\n#define ${name}_WORD \"${word}\"\n")
endforeach()
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/test_paths.h @ONLY CONTENT [=[
#pragma once

#define QUORATE_SOURCE_DIR "@PROJECT_SOURCE_DIR@"
@programs@]=])

# What `./dev test --all` needs.
add_custom_target(quorate_tests)

# What `./dev test --ci` needs. It runs the tests whose label ends in -ci, those of the promises, and some doors.
add_custom_target(quorate_ci_tests)

# What `./dev test` needs. It runs the tests whose label ends in -quick: two with real servers, and those of these
# programs that slow_tests.txt does not name. `ctest -L unit` takes a pattern, and so runs them too.
set(quick_binaries paxos_test storage_test net_test lockservice_test doors_test)
add_custom_target(quorate_quick_tests DEPENDS ${quick_binaries} quorate_programs paxsim)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS slow_tests.txt)
file(STRINGS slow_tests.txt slow_tests REGEX "^[^#]")
list(JOIN slow_tests ":" slow_tests)

# The part asan-units does not build this one, so under AddressSanitizer its tests run with the slow ones.
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=address")
  list(REMOVE_ITEM quick_binaries lockservice_test)
endif()

# Under ThreadSanitizer, the labels of these programs' tests begin with threads-. CI builds and runs only those.
set(threaded_binaries "")
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=thread")
  set(threaded_binaries storage_test net_test lock_threads_test)
  list(APPEND quick_binaries lock_threads_test)
endif()

# quorate_test(<binary> LABEL <label> SOURCES <file>... LINK <target>...): one gtest binary, each
# of its tests known to ctest.
function(quorate_test binary)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "LABEL" "SOURCES;LINK")
  add_executable(${binary} ${arg_SOURCES})
  target_include_directories(${binary} PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR}/generated)
  target_link_libraries(${binary} PRIVATE ${arg_LINK} GTest::gtest_main)
  quorate_in_pieces(${binary})
  add_dependencies(quorate_tests ${binary})
  if(arg_LABEL MATCHES "-ci$")
    add_dependencies(quorate_ci_tests ${binary})
  endif()
  if(binary IN_LIST threaded_binaries)
    string(PREPEND arg_LABEL threads-)
  endif()
  # A busy machine may need more than the usual 5 s to list the tests.
  set(discovery DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 300)
  if(binary IN_LIST quick_binaries)
    gtest_discover_tests(${binary} ${discovery} TEST_FILTER "${slow_tests}" PROPERTIES LABELS ${arg_LABEL})
    gtest_discover_tests(${binary} ${discovery} TEST_FILTER "-${slow_tests}" PROPERTIES LABELS ${arg_LABEL}-quick)
  else()
    gtest_discover_tests(${binary} ${discovery} PROPERTIES LABELS ${arg_LABEL})
  endif()
endfunction()

# Tests that start real lockd processes; they need the programs.
file(GLOB_RECURSE process_tests CONFIGURE_DEPENDS *_process_test.cc)

# What plays transcripts; the simulator writes some.
file(GLOB scenario_sources CONFIGURE_DEPENDS paxos/scenario.cc paxos/scenario_*.cc)
list(FILTER scenario_sources EXCLUDE REGEX "_test.cc$")
add_library(quorate_scenario STATIC ${scenario_sources})
target_include_directories(quorate_scenario PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(quorate_scenario PUBLIC quorate::paxos)
quorate_in_pieces(quorate_scenario)
if(NOT QUORATE_TEST_OPTIONS)  # with them, it has the options of neither precompiled header
  quorate_precompile(quorate_scenario paxos)
endif()

file(GLOB_RECURSE door_tests CONFIGURE_DEPENDS lockservice/doors/*.cc)
list(REMOVE_ITEM door_tests ${process_tests})
set(thread_tests "")
if(threaded_binaries)
  include(tsan/programs.cmake)
endif()
quorate_test(doors_test LABEL unit SOURCES ${door_tests} LINK quorate_doors)

file(GLOB machine_tests CONFIGURE_DEPENDS sim/machine/*.cc)

foreach(folder IN ITEMS paxos storage net lockservice sim)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*.cc)
  list(REMOVE_ITEM sources ${process_tests} ${scenario_sources} ${door_tests} ${machine_tests} ${thread_tests})
  quorate_test(${folder}_test LABEL unit SOURCES ${sources}
    LINK quorate::${folder} quorate::paxos)
endforeach()
foreach(binary IN ITEMS paxos_test storage_test net_test)
  quorate_precompile(${binary} paxos)
endforeach()
foreach(binary IN ITEMS lockservice_test doors_test sim_test)
  quorate_precompile(${binary} lockservice)
endforeach()
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 15)
  # With this check of UBSan it cannot assemble a coroutine that is a template.
  target_compile_options(net_test PRIVATE -fno-sanitize=function)
  target_compile_options(lockservice_test PRIVATE -fno-sanitize=function)
endif()
target_link_libraries(paxos_test PRIVATE quorate_scenario Boost::serialization)
target_link_libraries(storage_test PRIVATE SQLite3::SQLite3)
quorate_derives_from_leveldb(storage/failing_reads_test.cc)
target_link_libraries(net_test PRIVATE quorate::service SQLite3::SQLite3)
target_link_libraries(lockservice_test PRIVATE quorate_lock_sim)
target_link_libraries(sim_test PRIVATE quorate_paxsim quorate_scenario)
quorate_link_first(paxos_test quorate_paxos)
quorate_link_first(storage_test quorate_paxos quorate_storage)
quorate_link_first(sim_test quorate_paxos quorate_sim quorate_lock_sim)
add_dependencies(sim_test paxsim bank)
target_sources(lockservice_test PRIVATE storage/power_loss.cc)

# The process that writes lockd's snapshots, with lockd's heap where no sanitizer brings its own.
quorate_test(forked_state_test LABEL unit
  SOURCES lockd/forked_state_test.cc ${PROJECT_SOURCE_DIR}/lockservice/lockd/forked_heap.cc LINK quorate::service)
if(NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  target_compile_definitions(forked_state_test PRIVATE QUORATE_FORKED_HEAP)
endif()

# A foreign store under the contract suite, without the library storage.
file(GLOB sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/examples/file_store/*.cc)
quorate_test(file_store_test LABEL unit SOURCES ${sources} LINK quorate::paxos)

# The rig's checkers are parts of programs, so their tests compile them.
file(GLOB sources CONFIGURE_DEPENDS rig/tests/*.cc rig/lockcheck/*.cc rig/load/latency.cc)
list(REMOVE_ITEM sources ${process_tests} ${CMAKE_CURRENT_SOURCE_DIR}/rig/lockcheck/lockcheck.cc)
quorate_test(rig_test LABEL unit SOURCES ${sources}
  LINK quorate::lockservice quorate::sim Boost::json)
quorate_precompile(rig_test lockservice)

add_test(NAME BenchTest.MakesTablesOfResults COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bench/tables_test)
add_test(NAME BenchTest.MakesTheHeadlineOfResults COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bench/headline_test)
set_tests_properties(BenchTest.MakesTablesOfResults BenchTest.MakesTheHeadlineOfResults PROPERTIES LABELS unit)

file(GLOB sources CONFIGURE_DEPENDS *.cc)
list(REMOVE_ITEM sources ${process_tests} "")
quorate_test(root_test LABEL unit-ci SOURCES ${sources}
  LINK quorate::lockservice quorate::net quorate::storage quorate::sim quorate::paxos)
# Without it, looking through the tree with std::regex takes ten times as long.
target_compile_options(root_test PRIVATE -O1)

# The simulated operating system replaces much of the C library, so its tests are a program of their own.
if(TARGET realsim)
  file(GLOB sources CONFIGURE_DEPENDS realsim/*.cc)
  quorate_test(realsim_test LABEL unit-ci SOURCES ${sources} LINK quorate::realsim quorate_lockd)
  target_sources(realsim_test PRIVATE ${PROJECT_SOURCE_DIR}/lockservice/lockd/forked_heap.cc)
  quorate_link_first(realsim_test quorate_paxos quorate_storage quorate_net quorate_service)
  add_dependencies(realsim_test realsim)
endif()

if(QUORATE_PROGRAMS)
  add_dependencies(quorate_ci_tests quorate_programs quoratectl paxsim)

  # They mostly wait, so ./dev runs more of them at once than there are cores.
  quorate_test(process_test LABEL process-ci
    SOURCES ${process_tests} LINK quorate_rig quorate::lockservice quorate::service)
  set(keeper ../lockservice/lockctl/keeper/family.cc ../lockservice/lockctl/keeper/descendants.cc)
  target_sources(process_test PRIVATE ${keeper})
  set_source_files_properties(${keeper} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  quorate_precompile(process_test lockservice)
  add_dependencies(process_test lockd lockctl lockbench lockcheck embedded_bench disk_server slow_service paxsim)

  # README's first command, and a second of each workload of the bench.
  add_test(NAME DemoTest.ShowsWhatItSays COMMAND ${PROJECT_SOURCE_DIR}/lockservice/demo)
  add_test(NAME LockbenchTest.MeasuresEachWorkload
    COMMAND lockbench --spawn 3 --c 2 --warm 0 --secs 1 --dir ${CMAKE_CURRENT_BINARY_DIR})
  set_tests_properties(DemoTest.ShowsWhatItSays LockbenchTest.MeasuresEachWorkload PROPERTIES
    LABELS process
    ENVIRONMENT "QUORATE_BIN=$<TARGET_FILE_DIR:lockd>")
  set_tests_properties(DemoTest.ShowsWhatItSays PROPERTIES LABELS process-quick)
  set_tests_properties(LockbenchTest.MeasuresEachWorkload PROPERTIES RUN_SERIAL ON)  # it takes all cores

  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  add_test(NAME LockdTest.SaysIfItIsNotOptimized COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lockservice/lockd/unoptimized_test
    $<TARGET_FILE:lockd> "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")
  set_tests_properties(LockdTest.SaysIfItIsNotOptimized PROPERTIES LABELS process-quick)

  add_test(NAME LockbenchTest.ReportsPartsOfARunAtAFixedRateWithHeldLocks
    COMMAND lockbench --spawn 1 --workload commit --c 2 --warm 0 --secs 1 --rate 50 --every 0.5 --held 100
      --dir ${CMAKE_CURRENT_BINARY_DIR})
  set_tests_properties(LockbenchTest.ReportsPartsOfARunAtAFixedRateWithHeldLocks PROPERTIES
    LABELS process PASS_REGULAR_EXPRESSION "taking 100 locks.*ops_per_s.*ops_per_s.:[0-9]?[0-9][.]")

  # lockbench_test(<name> <what it prints> <flag>...)
  function(lockbench_test name expected)
    add_test(NAME LockbenchTest.${name} COMMAND lockbench ${ARGN} --dir ${CMAKE_CURRENT_BINARY_DIR})
    set_tests_properties(LockbenchTest.${name} PROPERTIES LABELS process PASS_REGULAR_EXPRESSION "${expected}")
  endfunction()
  set(stops_a_holder --spawn 3 --nemesis pause-holder --strikes 1 --ttl-ms 1500 --updates 10)
  lockbench_test(S05_AGuardRefusesTheWriteOfAStoppedHolder "refused.:[1-9].*lost.:0,.sound.:true" ${stops_a_holder})
  lockbench_test(S05_AStoppedHolderLosesUpdatesWithoutAGuard "lost.:[1-9].*sound.:true" ${stops_a_holder} --unfenced)
  lockbench_test(MeasuresSharedLocksSemaphoresAndWatches "workload.:.watch"
    --spawn 1 --workload shared,semaphore,watch --c 4 --warm 0 --secs 1)
  add_test(NAME LockbenchTest.StopsItsServersCleanlyForAProfile
    COMMAND lockbench --spawn 3 --workload lock --c 64 --warm 0 --secs 0.5 --clean-stop
      --dir ${CMAKE_CURRENT_BINARY_DIR})
  add_test(NAME BenchTest.TheFloorSpreadsEntriesOverConnections
    COMMAND floor --batch 8 --conns 4 --warm 0 --secs 0.1 --dir ${CMAKE_CURRENT_BINARY_DIR})
  add_dependencies(process_test floor)
  set_tests_properties(BenchTest.TheFloorSpreadsEntriesOverConnections PROPERTIES
    LABELS process PASS_REGULAR_EXPRESSION "c.:8,.ops.:[1-9]")
  set_tests_properties(LockbenchTest.StopsItsServersCleanlyForAProfile PROPERTIES LABELS process)
  lockbench_test(KeepsManySessionsAlive "alive.:50," --spawn 1 --mass sessions --count 50 --ttl-ms 3000 --secs 0.1)
  lockbench_test(LetsManySessionsExpireAtOnce "expiry_s" --spawn 1 --mass expiry --count 50 --ttl-ms 2000 --rate 100)
  lockbench_test(WeighsManyLocks "bytes_per_lock" --spawn 1 --mass locks --count 100)
  lockbench_test(TimesAReplacement "replacement_s" --spawn 3 --mass replace --count 100 --rate 100 --secs 0.2)
  add_test(NAME BenchTest.EmbeddedNodesApplyTheSameCommands
    COMMAND embedded_bench --c 16 --warm 0.1 --secs 0.3 --dir ${CMAKE_CURRENT_BINARY_DIR})
  set_tests_properties(BenchTest.EmbeddedNodesApplyTheSameCommands PROPERTIES
    LABELS process PASS_REGULAR_EXPRESSION
      "embedded.,[^}]*ops.:[1-9][^}]*same_commands.:true.*embedded-service.,[^}]*ops.:[1-9][^}]*ratio_to_node[^}]*same_commands.:true")
  add_test(NAME BenchTest.ComparesTheLibraryWithAnotherBuild
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bench/libraries_test)
  set_tests_properties(BenchTest.ComparesTheLibraryWithAnotherBuild PROPERTIES
    LABELS process ENVIRONMENT "QUORATE_BIN=$<TARGET_FILE_DIR:lockd>;PYTHONDONTWRITEBYTECODE=1")
  add_dependencies(process_test groups_bench)
  add_test(NAME BenchTest.X1_EachCallCountsOnceWhenAHostIsKilled COMMAND ${PROJECT_SOURCE_DIR}/bench/groups
    --alone --tls --recovery --groups 6 --c 12 --rounds 1 --secs 0.3 --dir ${CMAKE_CURRENT_BINARY_DIR})
  set_tests_properties(BenchTest.X1_EachCallCountsOnceWhenAHostIsKilled PROPERTIES
    LABELS process ENVIRONMENT "QUORATE_BIN=$<TARGET_FILE_DIR:lockd>;PYTHONDONTWRITEBYTECODE=1")
  add_test(NAME BenchTest.AServerOnDiskIsRestartedAndReplacedUnderLoad
    COMMAND ${PROJECT_SOURCE_DIR}/bench/disk --mib 4 --rate 200 --secs 0.5 --starts 1 --dir ${CMAKE_CURRENT_BINARY_DIR})
  set(on_disk BenchTest.AServerOnDiskIsRestartedAndReplacedUnderLoad)
  foreach(steps IN ITEMS Checkpoint Write Load Start)
    add_test(NAME DiskKillTest.K1_EachCallCountsOnceAfterAKillInA${steps}
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/disk_kill_test ${steps})
    list(APPEND on_disk DiskKillTest.K1_EachCallCountsOnceAfterAKillInA${steps})
  endforeach()
  set_tests_properties(${on_disk} PROPERTIES LABELS process ENVIRONMENT "QUORATE_BIN=$<TARGET_FILE_DIR:lockd>")
  add_executable(kill_at rig/kill_at.cc)
  add_executable(one_step embed/one_step.cc)
  target_include_directories(one_step PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(one_step PRIVATE quorate::service SQLite3::SQLite3)
  add_dependencies(process_test kill_at one_step)
  foreach(owner IN ITEMS Service Host Lockd)
    set(name RepeatTest.N1_WhatIsKilledCanBeRepeatedBy${owner})
    add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/repeat_test ${owner}Test)
    set_tests_properties(${name} PROPERTIES
      LABELS members TIMEOUT 1800 SKIP_RETURN_CODE 77 ENVIRONMENT "QUORATE_BIN=$<TARGET_FILE_DIR:lockd>")
  endforeach()
  add_test(NAME BenchTest.BadNeighboursAreAnswered
    COMMAND ${PROJECT_SOURCE_DIR}/bench/neighbours --scale 0.02 --dir ${CMAKE_CURRENT_BINARY_DIR})
  set_tests_properties(BenchTest.BadNeighboursAreAnswered PROPERTIES LABELS strikes RUN_SERIAL ON
    ENVIRONMENT "QUORATE_BIN=$<TARGET_FILE_DIR:lockd>" PASS_REGULAR_EXPRESSION "zookeeper . [^|]*. [1-9]")
  add_dependencies(process_test network_bench)
  add_test(NAME BenchTest.MeasuresGapsOnABrokenNetwork
    COMMAND ${PROJECT_SOURCE_DIR}/bench/networks --rows black-holed --runs 1)
  set_tests_properties(BenchTest.MeasuresGapsOnABrokenNetwork PROPERTIES LABELS strikes RUN_SERIAL ON
    SKIP_RETURN_CODE 77 ENVIRONMENT "QUORATE_BIN=$<TARGET_FILE_DIR:lockd>;PYTHONDONTWRITEBYTECODE=1")
  add_test(NAME BenchTest.MeasuresHowCostGrows
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bench/scale_test ${CMAKE_CURRENT_BINARY_DIR})
  set_tests_properties(BenchTest.MeasuresHowCostGrows PROPERTIES
    LABELS process ENVIRONMENT "QUORATE_BIN=$<TARGET_FILE_DIR:lockd>")

  # Python scripts with real servers: the doors, whose clients the long checks install, and changes
  # of members. Each script is a test.
  set(doors ${CMAKE_CURRENT_SOURCE_DIR}/lockservice/doors)
  foreach(title IN ITEMS Doors Members)
    string(TOLOWER ${title} label)
    set(folder ${CMAKE_CURRENT_SOURCE_DIR}/lockservice/${label})
    file(GLOB_RECURSE scripts CONFIGURE_DEPENDS RELATIVE ${folder} ${folder}/*_test)
    foreach(script IN LISTS scripts)
      add_test(NAME ${title}.${script} COMMAND ${folder}/${script})
      set_tests_properties(${title}.${script} PROPERTIES LABELS ${label} TIMEOUT 900 ENVIRONMENT
        "QUORATE_BIN=$<TARGET_FILE_DIR:lockd>;PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/rig:${doors};PYTHONDONTWRITEBYTECODE=1;NODE_PATH=${PROJECT_SOURCE_DIR}/build/npm/node_modules")
    endforeach()
  endforeach()
  # Three releases. Dozens of threads in a cold JVM must keep leases of a few seconds.
  set_tests_properties(Doors.redis/redisson_test PROPERTIES TIMEOUT 2700 RUN_SERIAL ON)
  # Some forty programs must renew their locks in time.
  set_tests_properties(Doors.life/life_test PROPERTIES TIMEOUT 1800 RUN_SERIAL ON)
  set_tests_properties(Doors.differential/consul_test PROPERTIES SKIP_REGULAR_EXPRESSION "^skipped: ")

  # The long checks install groff.
  add_test(NAME LockctlHelpTest.ManualAndCompletionAgreeWithTheHelp
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lockservice/lockctl/help_test $<TARGET_FILE:lockctl>)
  set_tests_properties(LockctlHelpTest.ManualAndCompletionAgreeWithTheHelp PROPERTIES LABELS install)

  add_test(NAME DamageTest.NoServerIsSilentlyWrong COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/storage/damage_campaign)
  set_tests_properties(DamageTest.NoServerIsSilentlyWrong PROPERTIES LABELS strikes TIMEOUT 5400 RUN_SERIAL ON
    ENVIRONMENT "QUORATE_BIN=$<TARGET_FILE_DIR:lockd>;PYTHONDONTWRITEBYTECODE=1")

  # Real hosts of many groups.
  add_executable(ledger_host hosts/ledger_host.cc)
  target_link_libraries(ledger_host PRIVATE quorate::service)
  add_dependencies(quorate_tests ledger_host)
  # hosts_test(<name> <script> <flag>...)
  function(hosts_test name script)
    add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
    set_tests_properties(${name} PROPERTIES LABELS strikes TIMEOUT 3600 RUN_SERIAL ON SKIP_RETURN_CODE 77
      ENVIRONMENT "QUORATE_BIN=$<TARGET_FILE_DIR:ledger_host>;PYTHONDONTWRITEBYTECODE=1")
  endfunction()
  hosts_test(RealHostsTest.X1_EachCallCountsOnceInAnUpgradeAndUnderFaults hosts/faults_test
    --upgrade-from ${last_commit} --dir ${CMAKE_CURRENT_BINARY_DIR})
  hosts_test(RealHostsTest.X1_EachCallCountsOnceUnderFaultsWithTls hosts/faults_test
    --tls --seconds 90 --seed 2 --dir ${CMAKE_CURRENT_BINARY_DIR})
  hosts_test(RealHostsTest.ALargeSnapshotCausesNoElectionInOtherGroups hosts/snapshot_test
    --dir ${CMAKE_CURRENT_BINARY_DIR})
  add_executable(crowded_server hosts/crowded_server.cc)
  target_link_libraries(crowded_server PRIVATE quorate::service)
  add_dependencies(process_test crowded_server)
  hosts_test(CrowdTest.TenTimesTheClientsEndNoServer hosts/crowd_test)
  set_tests_properties(CrowdTest.TenTimesTheClientsEndNoServer PROPERTIES LABELS process)
  hosts_test(RealHostsTest.PrometheusScrapesThemAndRaisesAlerts hosts/monitoring_test)
  hosts_test(DamageTest.NoGroupOnAJournalIsSilentlyWrong storage/damage_campaign --journal --trials 60)

  # SQLite of Debian 12, of Ubuntu 24.04, and the newest.
  set(with_sqlite ${CMAKE_CURRENT_SOURCE_DIR}/storage/with_sqlite)
  set(newest_sqlite 3.54.1)
  foreach(version IN ITEMS 3.40.0 3.45.1 ${newest_sqlite})
    add_test(NAME Sqlite-${version}.State
      COMMAND ${with_sqlite} ${version} $<TARGET_FILE:storage_test> --gtest_filter=Sqlite*)
    add_test(NAME Sqlite-${version}.Service
      COMMAND ${with_sqlite} ${version} $<TARGET_FILE:net_test> --gtest_filter=ServiceOnDiskTest.*)
    set_tests_properties(Sqlite-${version}.State Sqlite-${version}.Service
      PROPERTIES LABELS sqlite TIMEOUT 1800 ENVIRONMENT QUORATE_SEEDS=200 FAIL_REGULAR_EXPRESSION "Running 0 tests")
  endforeach()
  add_test(NAME Sqlite-${newest_sqlite}.Damage COMMAND ${with_sqlite} ${newest_sqlite}
    ${CMAKE_CURRENT_SOURCE_DIR}/storage/damage_campaign --only-sqlite --trials 100)
  set_tests_properties(Sqlite-${newest_sqlite}.Damage PROPERTIES LABELS sqlite TIMEOUT 5400 RUN_SERIAL ON
    ENVIRONMENT "QUORATE_BIN=$<TARGET_FILE_DIR:lockd>;PYTHONDONTWRITEBYTECODE=1")

  # Everything that lockbench can do to servers, once.
  add_test(NAME LockbenchTest.NothingIsLostWhateverServersSuffer
    COMMAND lockbench --spawn 3 --nemesis all --strikes 15 --dir ${CMAKE_CURRENT_BINARY_DIR})
  set_tests_properties(LockbenchTest.NothingIsLostWhateverServersSuffer PROPERTIES LABELS strikes)
  # All three servers are replaced, and a leader is cut off during each replacement.
  add_test(NAME LockbenchTest.M1_NothingIsLostWhileMembersChange
    COMMAND lockbench --spawn 3 --members replace-all --nemesis cut-leader --strikes 1
      --dir ${CMAKE_CURRENT_BINARY_DIR})
  set_tests_properties(LockbenchTest.M1_NothingIsLostWhileMembersChange PROPERTIES LABELS strikes)
endif()

# libFuzzer's targets: docs/internals/testing.md. The preset asan has what they need.
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize-coverage")
  file(GLOB sources CONFIGURE_DEPENDS fuzz/*.cc)
  set(lockctl ${PROJECT_SOURCE_DIR}/lockservice/lockctl)
  add_executable(fuzz ${sources} ${lockctl}/values/script.cc)
  target_include_directories(fuzz PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR}/generated)
  target_link_libraries(fuzz PRIVATE quorate_doors quorate_cli OpenSSL::Crypto Boost::serialization)
  target_link_libraries(fuzz PRIVATE SQLite3::SQLite3)
  target_link_options(fuzz PRIVATE -fsanitize=fuzzer)
  quorate_in_pieces(fuzz)
  quorate_precompile(fuzz lockservice)
endif()

# The leader cannot read its old entries, and two peers are silent. The case does not shrink to a small file.
add_test(NAME CaseTest.H1_AVoterCatchesUpFromTheOnlySoundPeer
  COMMAND paxsim run --seed 391231001165 --workload ledger --without batches pings floor)
set_tests_properties(CaseTest.H1_AVoterCatchesUpFromTheOnlySoundPeer PROPERTIES LABELS process)

# The leader's reply reaches a node in doubt before its first heartbeat does.
add_test(NAME CaseTest.N2_AnAttemptBeforeTheFirstHeartbeatCounts
  COMMAND paxsim run --seed 681000569 --workload ledger --noise 30 --without batches pings floor)
set_tests_properties(CaseTest.N2_AnAttemptBeforeTheFirstHeartbeatCounts PROPERTIES LABELS process)

add_test(NAME CaseTest.AWatchFromBeforeTheFirstRevisionIsNotCompacted
  COMMAND paxsim run --seed 791002273 --workload doors --noise 30)
set_tests_properties(CaseTest.AWatchFromBeforeTheFirstRevisionIsNotCompacted PROPERTIES LABELS process)

# All peers refuse a node in doubt, and two refuse again when the slots exist.
add_test(NAME CaseTest.N2_ANodeAsksAnewForSlotsThatDidNotExist COMMAND paxsim run --seed 771000000 --workload locks --without pings)
set_tests_properties(CaseTest.N2_ANodeAsksAnewForSlotsThatDidNotExist PROPERTIES LABELS process)

# A change that breaks a planted bug's patch mends it, so this is a test like any other.
add_test(NAME MutantsTest.EveryPatchStillApplies
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants/run --check)
set_tests_properties(MutantsTest.EveryPatchStillApplies PROPERTIES LABELS unit-ci)

add_test(NAME LinksTest.FindsNoDeadLink COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/links_test)
set_tests_properties(LinksTest.FindsNoDeadLink PROPERTIES LABELS unit-ci)

add_test(NAME PackageListTest.AgreesWithCMakeAndTheManual COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/package_list_test)
set_tests_properties(PackageListTest.AgreesWithCMakeAndTheManual PROPERTIES LABELS unit-ci)

# What builds and runs the tests.
add_test(NAME ProgressTest.SaysWhatIsLeft COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/runner/progress_test)
add_test(NAME ToolsTest.ARunGoesOnAndResumes COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/runner/run_test)
add_test(NAME ToolsTest.EachPatternMatches COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/patterns_test)
add_test(NAME ToolsTest.AStalePrecompiledHeaderIsRenewed COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/precompiled_test)
set_tests_properties(ProgressTest.SaysWhatIsLeft ToolsTest.ARunGoesOnAndResumes ToolsTest.EachPatternMatches
  ToolsTest.AStalePrecompiledHeaderIsRenewed PROPERTIES
  LABELS unit-ci SKIP_RETURN_CODE 77 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)

# The long checks install the linters.
add_test(NAME LintTest.FindsWhatIsWrongOnNewLines COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint_test)
set_tests_properties(LintTest.FindsWhatIsWrongOnNewLines PROPERTIES LABELS install)

# And the databases.
add_test(NAME SqlGuardTest.S05_RefusesStaleTokens COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lockservice/guard/sql_test)
set_tests_properties(SqlGuardTest.S05_RefusesStaleTokens PROPERTIES LABELS install)

# The example store and the guide's tour: here in the tree, and further down as users get the library.
set(examples ${PROJECT_SOURCE_DIR}/examples)
add_executable(store ${examples}/store/main.cc)
add_executable(tour ${examples}/tour.cc)
target_link_libraries(store PRIVATE quorate::service)
target_link_libraries(tour PRIVATE quorate::service)
add_dependencies(quorate_tests store tour)
add_test(NAME EmbedTest.TheStoreSurvivesItsLeaderAndTheTourRuns
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/service_test $<TARGET_FILE:store> $<TARGET_FILE:tour>)
set_tests_properties(EmbedTest.TheStoreSurvivesItsLeaderAndTheTourRuns PROPERTIES LABELS process)
add_test(NAME EmbedTest.TheStoreLosesNothingUnderFaults
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/service_test $<TARGET_FILE:store> --faults 3)
set_tests_properties(EmbedTest.TheStoreLosesNothingUnderFaults PROPERTIES LABELS strikes TIMEOUT 900)

# For the linter. readme_program_test builds and runs them.
add_library(readme_programs OBJECT EXCLUDE_FROM_ALL ${examples}/store/kv.cc ${examples}/store/fuzz.cc)
target_compile_definitions(readme_programs PRIVATE SIMULATE=SimulateMachine)
target_link_libraries(readme_programs PRIVATE quorate::service quorate::sim)

add_executable(shards ${examples}/shards/shards.cc)
target_link_libraries(shards PRIVATE quorate::service)
add_dependencies(quorate_tests shards)
add_test(NAME EmbedTest.AShardMovesToAFourthHostUnderLoad
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/shards_test $<TARGET_FILE:shards>)
set_tests_properties(EmbedTest.AShardMovesToAFourthHostUnderLoad PROPERTIES LABELS process)
if(QUORATE_PROGRAMS)
  add_dependencies(quorate_tests quoratectl)
  add_test(NAME EmbedTest.X1_TheStoreOfTheManualGrowsAndShrinksUnderLoad
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/groups_page_test $<TARGET_FILE:shards> $<TARGET_FILE:quoratectl>)
  set_tests_properties(EmbedTest.X1_TheStoreOfTheManualGrowsAndShrinksUnderLoad PROPERTIES
    LABELS process TIMEOUT 1200 RUN_SERIAL ON)
  foreach(release commit IN ZIP_LISTS releases commits)
    if(release VERSION_LESS 0.5)
      continue()
    endif()
    set(name RealHostsTest.AFleetIsUpgradedAndRestored/${release})
    add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/hosts/upgrade_test
      $<TARGET_FILE:shards> $<TARGET_FILE:quoratectl> ${release} ${commit})
    set_tests_properties(${name} PROPERTIES LABELS strikes TIMEOUT 3600 RUN_SERIAL ON SKIP_RETURN_CODE 77)
  endforeach()
  add_test(NAME EmbedTest.QuoratectlHasTheHabitsOfLockctl COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/quoratectl_test
    $<TARGET_FILE:quoratectl> $<TARGET_FILE:store> $<TARGET_FILE:shards>)
  set_tests_properties(EmbedTest.QuoratectlHasTheHabitsOfLockctl PROPERTIES LABELS process)
endif()

# A node without sessions, in the tree and, as a project of its own, against an installation.
add_executable(embed ${PROJECT_SOURCE_DIR}/examples/embed.cc)
target_link_libraries(embed PRIVATE quorate::paxos quorate::storage quorate::net)
add_test(NAME EmbedTest.InTheTree COMMAND embed)
set_tests_properties(EmbedTest.InTheTree PROPERTIES LABELS unit)

# The same with sessions, and a client that reaches them over TCP.
add_executable(sessions ${PROJECT_SOURCE_DIR}/examples/sessions.cc)
target_link_libraries(sessions PRIVATE quorate::paxos quorate::storage quorate::net)
add_test(NAME SessionsTest.EachCallOverTcpAddsOne COMMAND sessions)
set_tests_properties(SessionsTest.EachCallOverTcpAddsOne PROPERTIES LABELS unit)

# The same counter, whose members change.
add_executable(members ${PROJECT_SOURCE_DIR}/examples/members.cc)
target_link_libraries(members PRIVATE quorate::paxos quorate::storage quorate::net)
add_test(NAME EmbedTest.AllMembersAreReplacedAndTheLeadIsHandedOver COMMAND members)
set_tests_properties(EmbedTest.AllMembersAreReplacedAndTheLeadIsHandedOver PROPERTIES LABELS unit)

# The simulator with a state machine of one's own: sound, and with its planted bug.
add_executable(bank ${PROJECT_SOURCE_DIR}/examples/bank.cc)
target_link_libraries(bank PRIVATE quorate::sim quorate::paxos)
quorate_link_first(bank quorate_paxos quorate_sim)
add_dependencies(quorate_tests embed sessions members bank)
add_test(NAME BankTest.EveryTransferIsMadeOnce COMMAND bank 15)
add_test(NAME BankTest.ThePlantedBugIsFound COMMAND bank 40 --forgetful)
set_tests_properties(BankTest.EveryTransferIsMadeOnce PROPERTIES LABELS unit)
set_tests_properties(BankTest.ThePlantedBugIsFound PROPERTIES
  LABELS unit PASS_REGULAR_EXPRESSION "BANK-ONCE")

# The example's store in the simulator, and the same with a planted bug. The tests of sim/machine/
# link only what a user has.
set(store_example ${PROJECT_SOURCE_DIR}/examples/store)
add_executable(store_sim ${store_example}/simulate.cc)
add_executable(faulty_store_sim sim/machine/faulty_store_sim.cc)
add_executable(disk_sim sim/machine/disk_sim.cc)
list(FILTER machine_tests INCLUDE REGEX "_test.cc$")
quorate_test(machine_test LABEL unit SOURCES ${machine_tests} LINK quorate::sim quorate::paxos)
quorate_precompile(machine_test paxos)
quorate_link_first(machine_test quorate_paxos quorate_sim)
foreach(program IN ITEMS store_sim faulty_store_sim disk_sim)
  target_link_libraries(${program} PRIVATE quorate::sim quorate::paxos)
  quorate_link_first(${program} quorate_paxos quorate_sim)
  add_dependencies(machine_test ${program})
endforeach()
add_test(NAME StoreSimTest.TwoHundredSeedsPass COMMAND store_sim)
set_tests_properties(StoreSimTest.TwoHundredSeedsPass PROPERTIES
  LABELS install PASS_REGULAR_EXPRESSION "200 seeds, 0 violations")
add_test(NAME DiskSimTest.E1_ANodeThatFailsDuringASliceSendsNoEvents
  COMMAND disk_sim replay --seed 31051735 --workload disk --noise 30 --without batches pings floor)
set_tests_properties(DiskSimTest.E1_ANodeThatFailsDuringASliceSendsNoEvents PROPERTIES LABELS process)

# The job queue on SQLite: as real processes that are killed, and in the simulator.
add_executable(jobs ${examples}/jobs/main.cc)
add_executable(jobs_sim ${examples}/jobs/simulate.cc)
target_link_libraries(jobs PRIVATE quorate::service SQLite3::SQLite3)
target_link_libraries(jobs_sim PRIVATE quorate::sim quorate::paxos SQLite3::SQLite3)
quorate_link_first(jobs_sim quorate_paxos quorate_sim)
add_dependencies(quorate_tests jobs jobs_sim)
add_test(NAME EmbedTest.TheJobQueueSurvivesItsWorkerAndItsLeader
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/jobs_test $<TARGET_FILE:jobs>)
set_tests_properties(EmbedTest.TheJobQueueSurvivesItsWorkerAndItsLeader PROPERTIES LABELS process)
add_test(NAME JobsSimTest.SomeSeedsPass COMMAND jobs_sim fuzz --seeds 20 --jobs 1 --noise 30)
set_tests_properties(JobsSimTest.SomeSeedsPass PROPERTIES
  LABELS unit PASS_REGULAR_EXPRESSION "20 seeds, 0 violations")

if(TARGET realsim)
  add_executable(jobs_servers_sim ${examples}/jobs/simulate_servers.cc)
  target_link_libraries(jobs_servers_sim PRIVATE quorate::realsim SQLite3::SQLite3)
  quorate_link_first(jobs_servers_sim quorate_paxos quorate_storage quorate_net quorate_service)
  add_dependencies(quorate_tests jobs_servers_sim)
  add_test(NAME JobsSimTest.SomeSeedsPassOnRealServers COMMAND jobs_servers_sim fuzz --seeds 5)
  set_tests_properties(JobsSimTest.SomeSeedsPassOnRealServers PROPERTIES
    LABELS unit PASS_REGULAR_EXPRESSION "5 seeds, 0 violations")
endif()

# As users get it: installed, as Debian packages, and from the repository.
set(prefix ${CMAKE_CURRENT_BINARY_DIR}/prefix)
set(like_here --build-generator ${CMAKE_GENERATOR} --build-options
  -DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER} -DCMAKE_CXX_FLAGS=${CMAKE_CXX_FLAGS}
  -DCMAKE_CXX_COMPILER_LAUNCHER=${CMAKE_CXX_COMPILER_LAUNCHER})
# What an earlier run has installed would hide a file that is missing.
add_test(NAME EmbedTest.Installs COMMAND sh -c [[rm -rf "$2" && "$0" --install "$1" --prefix "$2"]]
  ${CMAKE_COMMAND} ${PROJECT_BINARY_DIR} ${prefix})
add_test(NAME EmbedTest.AgainstTheInstalledPackage
  COMMAND ${CMAKE_CTEST_COMMAND}
    --build-and-test ${CMAKE_CURRENT_SOURCE_DIR}/embed ${CMAKE_CURRENT_BINARY_DIR}/embed
    ${like_here} -DCMAKE_PREFIX_PATH=${prefix}
      -DEXAMPLES=${prefix}/${CMAKE_INSTALL_DATAROOTDIR}/doc/libquorate-dev/examples
    --test-command ${CMAKE_CTEST_COMMAND} --output-on-failure)
set_tests_properties(EmbedTest.Installs PROPERTIES
  LABELS install FIXTURES_SETUP installed)
add_test(NAME EmbedTest.TheHeadersOfTheManualCompileAndAtMost380AreInstalled
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/headers_test ${prefix})
add_test(NAME EmbedTest.AMistakeInATypedMachineGivesOneClearError
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/typed_errors_test ${prefix})
set_tests_properties(EmbedTest.AgainstTheInstalledPackage EmbedTest.TheHeadersOfTheManualCompileAndAtMost380AreInstalled
  EmbedTest.AMistakeInATypedMachineGivesOneClearError PROPERTIES
  LABELS install FIXTURES_REQUIRED installed ENVIRONMENT "CXX=${CMAKE_CXX_COMPILER}")
set_property(TEST EmbedTest.Installs EmbedTest.TheHeadersOfTheManualCompileAndAtMost380AreInstalled APPEND PROPERTY LABELS promises)
if(TARGET realsim)
  add_test(NAME EmbedTest.TheReadmeAndTheGuideRunAsTheyAreWritten
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/readme_program_test ${prefix})
  set_tests_properties(EmbedTest.TheReadmeAndTheGuideRunAsTheyAreWritten PROPERTIES
    LABELS install FIXTURES_REQUIRED installed ENVIRONMENT "CXX=${CMAKE_CXX_COMPILER}" TIMEOUT 900)
endif()
add_test(NAME EmbedTest.TheInstalledManualIsWholeAndHasNoDeadLink
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/manual_test ${prefix}/${CMAKE_INSTALL_DATAROOTDIR}/doc)
set_tests_properties(EmbedTest.TheInstalledManualIsWholeAndHasNoDeadLink PROPERTIES
  LABELS install FIXTURES_REQUIRED installed)

foreach(wanted IN ITEMS paxos storage,net service,sim)
  add_test(NAME EmbedTest.ConfiguresWith/${wanted} COMMAND ${CMAKE_COMMAND} -S ${PROJECT_SOURCE_DIR}
    -B ${CMAKE_CURRENT_BINARY_DIR}/components/${wanted} -DQUORATE_COMPONENTS=${wanted} -DQUORATE_UNITY=OFF)
  set_tests_properties(EmbedTest.ConfiguresWith/${wanted} PROPERTIES LABELS install)
endforeach()

add_test(NAME EmbedTest.TheStorageLinksWithALevelDbWithoutRtti
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/leveldb_without_rtti_test ${CMAKE_CURRENT_BINARY_DIR}/without_rtti)
set_tests_properties(EmbedTest.TheStorageLinksWithALevelDbWithoutRtti PROPERTIES LABELS install)

add_test(NAME EmbedTest.PackagesAreHardened COMMAND sh -c [[
  cmake -S "$0" --preset package -B "$1" -DQUORATE_COMPONENTS=paxos &&
  grep -q "_FORTIFY_SOURCE.*-fstack-protector-strong" "$1/compile_commands.json"]]
  ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}/hardened)
set_tests_properties(EmbedTest.PackagesAreHardened PROPERTIES LABELS install)

find_program(DPKG_DEB dpkg-deb)
if(DPKG_DEB AND QUORATE_PROGRAMS)
  add_test(NAME EmbedTest.AgainstTheDebianPackages
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/packages_test
      ${PROJECT_BINARY_DIR} ${CMAKE_CURRENT_BINARY_DIR}/packages)
  set_tests_properties(EmbedTest.AgainstTheDebianPackages PROPERTIES
    LABELS install ENVIRONMENT "CXX=${CMAKE_CXX_COMPILER}")
endif()

# The servers of each release are upgraded to this build's.
if(QUORATE_PROGRAMS)
  foreach(release commit IN ZIP_LISTS releases commits)
    set(name ReleasedServersTest.AClusterIsUpgradedNodeByNode/${release})
    if(release VERSION_LESS floor_release)
      set(name ReleasedServersTest.AKilledClusterIsUpgradedAllAtOnce/${release})
    endif()
    add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lockservice/released/released_servers_test
      ${release} ${commit} $<TARGET_FILE_DIR:lockd> ${CMAKE_CURRENT_BINARY_DIR}/released-${release})
    set_tests_properties(${name} PROPERTIES LABELS install SKIP_RETURN_CODE 77 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1
      RESOURCE_LOCK released-${release})
  endforeach()

  add_executable(upgraded embed/upgraded.cc)
  target_link_libraries(upgraded PRIVATE quorate::service SQLite3::SQLite3)
  add_dependencies(quorate_tests upgraded)
  foreach(release commit IN ZIP_LISTS releases commits)
    if(release VERSION_LESS 0.5)
      continue()
    endif()
    set(name EmbedTest.U1_ProgramsAreUpgradedServerByServer/${release})
    if(release VERSION_LESS floor_release)
      set(name EmbedTest.U1_KilledProgramsAreUpgradedAllAtOnce/${release})
    endif()
    add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/upgrade_test
      ${release} ${commit} $<TARGET_FILE:upgraded> ${CMAKE_CURRENT_BINARY_DIR}/released-${release})
    set_tests_properties(${name} PROPERTIES LABELS install SKIP_RETURN_CODE 77 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1
      RESOURCE_LOCK released-${release})
  endforeach()

  # The programs of the last release's manual, alone and in a rolling upgrade.
  list(GET releases -1 release)
  set(frozen ${CMAKE_CURRENT_SOURCE_DIR}/embed/released_programs_test
    ${release} ${prefix} ${CMAKE_CURRENT_BINARY_DIR}/released-${release})
  set(alone ReleaseTest.TheProgramsOfItsManualCompileAndRun/${release})
  set(rolling ReleaseTest.U1_TheProgramsOfItsManualAreUpgradedServerByServer/${release})
  add_test(NAME ${alone} COMMAND ${frozen})
  add_test(NAME ${rolling} COMMAND ${frozen} ${last_commit})
  set_tests_properties(${alone} ${rolling} PROPERTIES LABELS install FIXTURES_REQUIRED installed SKIP_RETURN_CODE 77
    ENVIRONMENT "CXX=${CMAKE_CXX_COMPILER}" RESOURCE_LOCK released-${release})
  set_property(TEST ${alone} APPEND PROPERTY LABELS promises)

  # release_fixtures(<release> <what its history has>): what write_fixtures has written.
  function(release_fixtures release history)
    set(name ReleaseTest.ItsLockServerOpensWholeAndGoesOn/${release})
    add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lockservice/released/fixture_test ${release})
    set_tests_properties(${name} PROPERTIES
      LABELS "process;promises" ENVIRONMENT "QUORATE_BIN=$<TARGET_FILE_DIR:lockd>;PYTHONDONTWRITEBYTECODE=1")
    set(name ReleaseTest.ItsHistoryIsReadWhole/${release})
    add_test(NAME ${name} COMMAND paxsim check ${CMAKE_CURRENT_SOURCE_DIR}/storage/released/${release}/history.jsonl)
    set_tests_properties(${name} PROPERTIES
      LABELS "process;promises" PASS_REGULAR_EXPRESSION "^${history}.*nothing found")
  endfunction()
  release_fixtures(0.3 "17 calls, 4 beliefs")
  release_fixtures(0.4 "9 calls, 1 beliefs")
  release_fixtures(0.5 "9 calls, 1 beliefs")
  release_fixtures(0.6 "8 calls, 1 beliefs")
endif()

# Of the last commit, as a user would get it.
if(EXISTS ${PROJECT_SOURCE_DIR}/.git)
  add_test(NAME EmbedTest.FromTheRepository
    COMMAND ${CMAKE_CTEST_COMMAND}
      --build-and-test ${CMAKE_CURRENT_SOURCE_DIR}/embed/fetch ${CMAKE_CURRENT_BINARY_DIR}/fetch
      ${like_here} -DREPOSITORY=file://${PROJECT_SOURCE_DIR} -DCOMMIT=HEAD
      --test-command ${CMAKE_CTEST_COMMAND} --output-on-failure)
  set_tests_properties(EmbedTest.FromTheRepository PROPERTIES LABELS install)
endif()
