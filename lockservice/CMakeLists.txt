quorate_library(lockservice WITHOUT doors lockd lockctl text
  LINK quorate::service quorate::net quorate::storage quorate::paxos Boost::json OpenSSL::Crypto)

if(QUORATE_PROGRAMS OR QUORATE_TESTS)
  add_subdirectory(text)
  add_subdirectory(doors)
elseif(TARGET quorate::service)  # for paxsim, which is then built by name only
  add_subdirectory(text EXCLUDE_FROM_ALL)
  add_subdirectory(doors EXCLUDE_FROM_ALL)
endif()

if(QUORATE_PROGRAMS)
  include(${PROJECT_SOURCE_DIR}/cmake/version.cmake)
  foreach(program IN ITEMS lockd lockctl)
    quorate_program(${program}
      LINK quorate::lockservice quorate::service quorate_text quorate_version CLI11::CLI11 spdlog::spdlog)
    target_compile_definitions(${program} PRIVATE QUORATE_VERSION="${PROJECT_VERSION}")
    install(TARGETS ${program} COMPONENT lockd)
    add_dependencies(quorate_programs ${program})
  endforeach()

  target_link_libraries(lockd PRIVATE quorate_doors)

  # It makes lockd nearly a tenth faster than glibc's allocator does. Sanitizers bring their own.
  find_library(QUORATE_MIMALLOC mimalloc)
  if(QUORATE_MIMALLOC AND NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    target_link_libraries(lockd PRIVATE ${QUORATE_MIMALLOC})
    target_compile_definitions(lockd PRIVATE QUORATE_FORKED_HEAP)  # see lockd/forked_heap.h
  endif()

  # The programs write these themselves, so a build for another machine has neither.
  if(NOT CMAKE_CROSSCOMPILING)
    foreach(program IN ITEMS lockd lockctl)
      add_custom_command(TARGET ${program} POST_BUILD
        COMMAND ${program} manual > ${program}.1
        COMMAND ${program} completion > ${program}.bash
        BYPRODUCTS ${program}.1 ${program}.bash)
      install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${program}.1
        DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT lockd)
      install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${program}.bash RENAME ${program}
        DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/bash-completion/completions COMPONENT lockd)
    endforeach()
  endif()
endif()
