quorate_library(lockservice WITHOUT doors lockd lockctl
  LINK quorate::service quorate::net quorate::storage quorate::paxos Boost::json OpenSSL::Crypto)

if(QUORATE_PROGRAMS OR QUORATE_TESTS)
  add_subdirectory(doors)
elseif(TARGET quorate::service)  # for paxsim, which is then built by name only
  add_subdirectory(doors EXCLUDE_FROM_ALL)
endif()

if(QUORATE_PROGRAMS)
  set(links quorate::lockservice quorate::service quorate_cli quorate_version CLI11::CLI11 spdlog::spdlog)

  # All of lockd but its `main` and its allocator, since the simulator realsim runs it too.
  set(own_sources ${CMAKE_CURRENT_SOURCE_DIR}/lockd/main.cc ${CMAKE_CURRENT_SOURCE_DIR}/lockd/forked_heap.cc)
  file(GLOB_RECURSE lockd_sources CONFIGURE_DEPENDS lockd/*.cc)
  list(REMOVE_ITEM lockd_sources ${own_sources})
  add_library(quorate_lockd OBJECT ${lockd_sources})
  target_compile_options(quorate_lockd PRIVATE ${QUORATE_TEST_OPTIONS})
  target_link_libraries(quorate_lockd PUBLIC ${links} quorate_doors)
  quorate_in_pieces(quorate_lockd)
  quorate_precompile(quorate_lockd lockservice)

  quorate_program(lockd SOURCES ${own_sources} LINK quorate_lockd)
  quorate_program(lockctl LINK ${links})
  foreach(program IN ITEMS lockd lockctl)
    quorate_install_program(${program} lockd)
    add_dependencies(quorate_programs ${program})
  endforeach()

  # It makes lockd nearly a tenth faster than glibc's allocator does. Sanitizers bring their own.
  find_library(QUORATE_MIMALLOC mimalloc)
  if(QUORATE_MIMALLOC AND NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    target_link_libraries(lockd PRIVATE ${QUORATE_MIMALLOC})
    target_compile_definitions(lockd PRIVATE QUORATE_FORKED_HEAP)  # see lockd/forked_heap.h
  endif()
endif()
