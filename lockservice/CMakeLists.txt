quorate_library(lockservice WITHOUT doors lockd lockctl
  LINK quorate::service quorate::net quorate::storage quorate::paxos Boost::json OpenSSL::Crypto)

if(QUORATE_PROGRAMS OR QUORATE_TESTS)
  add_subdirectory(doors)
elseif(TARGET quorate::service)  # for paxsim, which is then built by name only
  add_subdirectory(doors EXCLUDE_FROM_ALL)
endif()

if(QUORATE_PROGRAMS)
  foreach(program IN ITEMS lockd lockctl)
    quorate_program(${program}
      LINK quorate::lockservice quorate::service quorate_cli quorate_version CLI11::CLI11 spdlog::spdlog)
    target_compile_definitions(${program} PRIVATE QUORATE_VERSION="${PROJECT_VERSION}")
    quorate_install_program(${program} lockd)
    add_dependencies(quorate_programs ${program})
  endforeach()

  target_link_libraries(lockd PRIVATE quorate_doors)

  # It makes lockd nearly a tenth faster than glibc's allocator does. Sanitizers bring their own.
  find_library(QUORATE_MIMALLOC mimalloc)
  if(QUORATE_MIMALLOC AND NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    target_link_libraries(lockd PRIVATE ${QUORATE_MIMALLOC})
    target_compile_definitions(lockd PRIVATE QUORATE_FORKED_HEAP)  # see lockd/forked_heap.h
  endif()
endif()
