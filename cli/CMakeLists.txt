# What the command lines of quoratectl, lockctl and lockd share. It is not installed as a library.
include(${PROJECT_SOURCE_DIR}/cmake/version.cmake)
file(GLOB sources CONFIGURE_DEPENDS *.cc)
add_library(quorate_cli STATIC ${sources})
target_link_libraries(quorate_cli PUBLIC quorate::service Boost::json)
target_compile_options(quorate_cli PRIVATE ${QUORATE_TEST_OPTIONS})
quorate_in_pieces(quorate_cli)

# quorate_install_program(<program> <component>): with its manual page and its completion. The program writes these
# itself, so a build for another machine has neither.
function(quorate_install_program program component)
  install(TARGETS ${program} COMPONENT ${component})
  if(CMAKE_CROSSCOMPILING)
    return()
  endif()
  add_custom_command(TARGET ${program} POST_BUILD
    COMMAND ${program} manual > ${program}.1
    COMMAND ${program} completion > ${program}.bash
    BYPRODUCTS ${program}.1 ${program}.bash)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${program}.1
    DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT ${component})
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${program}.bash RENAME ${program}
    DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/bash-completion/completions COMPONENT ${component})
endfunction()

if(builds_quoratectl)
  quorate_program(quoratectl LAYER paxos LINK quorate_cli quorate_version)
  quorate_install_program(quoratectl quoratectl)
endif()
