quorate_library(realsim WITHOUT realsim API real_servers.h LINK quorate::sim quorate::service OpenSSL::Crypto)
# It defines the functions for which these macros would choose other ones.
target_compile_options(quorate_realsim PRIVATE -U_FORTIFY_SOURCE -U_FILE_OFFSET_BITS)
if(NOT TARGET quorate_lockd)
  return()
endif()

find_package(SQLite3 3.37)
if(NOT SQLite3_FOUND)
  return()
endif()
quorate_program(realsim LINK quorate::realsim quorate_lock_sim quorate_lockd SQLite3::SQLite3)
target_sources(realsim PRIVATE ${PROJECT_SOURCE_DIR}/lockservice/lockd/forked_heap.cc)
quorate_link_first(realsim quorate_paxos quorate_storage quorate_net quorate_service)
# It is for work on Quorate itself, and is not installed.
set_target_properties(realsim PROPERTIES EXCLUDE_FROM_ALL ON)

option(QUORATE_REALSIM_COVERAGE "For ./dev coverage --real: count the lines of storage/, net/ and service/" OFF)
if(QUORATE_REALSIM_COVERAGE)
  foreach(library IN ITEMS paxos storage net service realsim)
    target_compile_options(quorate_${library} PRIVATE -O1)
  endforeach()
  foreach(target IN ITEMS quorate_storage quorate_net quorate_service realsim)
    target_compile_options(${target} PRIVATE
      -fprofile-instr-generate -fcoverage-mapping "SHELL:-mllvm -runtime-counter-relocation")
  endforeach()
  target_link_options(realsim PRIVATE -fprofile-instr-generate)
endif()
