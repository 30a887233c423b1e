# QUORATE_COMPONENTS names the libraries to build; what they need comes with them:
#
#   paxos        consensus: the log, sessions           fmt
#   storage      its disk                               paxos, LevelDB
#   net          its network                            paxos, Boost, OpenSSL
#   service      all of these as one server and client  storage, net, Boost.Serialization
#   lockservice  the lock service and its client        service, Boost.JSON
#   sim          the simulator                          paxos, Boost.Serialization, Boost.JSON, CLI11
#   realsim      real servers in the simulator          sim, service
#
# The program quoratectl comes with the service, and needs Boost.JSON, unless QUORATE_PROGRAMS is OFF.
#
# Sets `components`, in the order in which they are built.
set(components paxos storage net service lockservice sim realsim)
set(QUORATE_COMPONENTS ${components} CACHE STRING "Libraries to build: ${components}")
string(REPLACE "," ";" wanted "${QUORATE_COMPONENTS}")
set(unknown ${wanted})
list(REMOVE_ITEM unknown ${components})
if(unknown OR NOT wanted)
  list(JOIN components ", " known)
  message(FATAL_ERROR "QUORATE_COMPONENTS is \"${QUORATE_COMPONENTS}\"; it may name ${known}")
endif()
list(APPEND wanted paxos)
if("realsim" IN_LIST wanted)
  list(APPEND wanted sim service)
endif()
if("lockservice" IN_LIST wanted OR "service" IN_LIST wanted)
  list(APPEND wanted storage net service)
endif()
if("sim" IN_LIST wanted AND "service" IN_LIST wanted)
  list(APPEND wanted realsim)
endif()
if(CMAKE_SIZEOF_VOID_P LESS 8)
  list(REMOVE_ITEM components realsim)  # its heaps need the addresses
endif()
set(left_out ${components})
list(REMOVE_ITEM left_out ${wanted})
list(REMOVE_ITEM components ${left_out} "")

# Programs and tests are for those who build this project itself. Where the libraries that they need are
# left out, they are OFF; they come back with these libraries, since the cache keeps what was chosen.
include(CMakeDependentOption)
cmake_dependent_option(QUORATE_PROGRAMS "Build lockd, lockctl, quoratectl, the simulators and the benchmarks"
  ${PROJECT_IS_TOP_LEVEL} "lockservice IN_LIST components" OFF)
cmake_dependent_option(QUORATE_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL} "NOT left_out" OFF)

# ---- what they need ------------------------------------------------------------------------------

find_package(fmt REQUIRED)
find_package(Threads REQUIRED)
if("storage" IN_LIST components)
  find_package(leveldb REQUIRED)
  include(cmake/leveldb_rtti.cmake)
endif()
if("net" IN_LIST components)
  find_package(OpenSSL 3 REQUIRED)
endif()
# quoratectl needs only the service and Boost.JSON, so it also comes without the lock service.
set(builds_quoratectl ${QUORATE_PROGRAMS})
if(PROJECT_IS_TOP_LEVEL AND "service" IN_LIST components AND NOT "lockservice" IN_LIST components AND
   (NOT DEFINED CACHE{QUORATE_PROGRAMS} OR "$CACHE{QUORATE_PROGRAMS}"))
  set(builds_quoratectl ON)
endif()
set(boost_libraries "")
if("service" IN_LIST components)
  list(APPEND boost_libraries serialization)
endif()
if("lockservice" IN_LIST components OR builds_quoratectl)
  list(APPEND boost_libraries json)
endif()
if("sim" IN_LIST components)
  list(APPEND boost_libraries serialization json)
endif()
list(REMOVE_DUPLICATES boost_libraries)
if("net" IN_LIST components OR boost_libraries)
  find_package(Boost 1.81 REQUIRED COMPONENTS ${boost_libraries})
endif()
if(QUORATE_PROGRAMS OR QUORATE_TESTS OR "sim" IN_LIST components)
  find_package(CLI11 REQUIRED)
endif()
if(QUORATE_PROGRAMS OR QUORATE_TESTS)
  find_package(spdlog REQUIRED)
endif()
