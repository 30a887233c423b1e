# quorate_precompile(<target> <layer>): with QUORATE_UNITY and clang++, the target begins from the precompiled
# headers of <layer>, which is paxos or lockservice. Most of their time goes into the large variants of messages,
# which every unit would else instantiate again. g++ instantiates them again all the same, and needs longer to
# write a precompiled header than the units save.
#
# A compiler takes a precompiled header only if it was made with the same options. So there is one for
# libraries, and another for programs and tests if QUORATE_TEST_OPTIONS sets them apart. The presets dev and clang
# compile file by file, and so find a missing #include.
set(precompiled_paxos
  <algorithm> <array> <atomic> <chrono> <condition_variable> <deque> <filesystem> <fstream> <functional> <map>
  <memory> <mutex> <set> <sstream> <thread> <fmt/format.h>
  [["paxos/node.h"]] [["paxos/session/client.h"]] [["paxos/session/server.h"]])
set(precompiled_lockservice ${precompiled_paxos}
  [["lockservice/client/client.h"]] [["lockservice/objects/lock_table.h"]] [["lockservice/protocol.h"]])

# CMake would make these system headers, of which no warning is shown.
set(CMAKE_PCH_PROLOGUE "")

set(precompiles FALSE)
if(QUORATE_UNITY AND PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_ID MATCHES "Clang" AND
   NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
  set(precompiles TRUE)
endif()

function(quorate_precompile target layer)
  if(NOT precompiles)
    return()
  endif()
  get_target_property(type ${target} TYPE)
  if(type STREQUAL "STATIC_LIBRARY")
    set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE ON)
    target_precompile_headers(${target} REUSE_FROM precompiled_${layer}_libraries)
  elseif(NOT QUORATE_TEST_OPTIONS)
    target_compile_options(${target} PRIVATE ${CMAKE_CXX_COMPILE_OPTIONS_PIC})
    target_precompile_headers(${target} REUSE_FROM precompiled_${layer}_libraries)
  else()
    target_precompile_headers(${target} REUSE_FROM precompiled_${layer}_programs)
  endif()
endfunction()

if(NOT precompiles)
  return()
endif()
include(${CMAKE_CURRENT_LIST_DIR}/stale_precompiled.cmake)
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/empty.cc CONTENT "")
foreach(layer IN ITEMS paxos lockservice)
  foreach(users IN ITEMS libraries programs)
    set(holder precompiled_${layer}_${users})
    add_library(${holder} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/generated/empty.cc)
    target_include_directories(${holder} PRIVATE ${PROJECT_SOURCE_DIR})
    target_link_libraries(${holder} PRIVATE fmt::fmt)
    target_precompile_headers(${holder} PRIVATE ${precompiled_${layer}})
    quorate_renew_when_stale(${holder})
  endforeach()
  set_target_properties(precompiled_${layer}_libraries PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_compile_options(precompiled_${layer}_programs PRIVATE ${QUORATE_TEST_OPTIONS})
endforeach()
