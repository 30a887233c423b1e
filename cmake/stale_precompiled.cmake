# quorate_renew_when_stale(<target>): makes the target's precompiled header anew when the date or the size of a file
# in it, or of the compiler, has changed in either direction. clang++ would refuse the old one.
#
# An upgraded package brings files with the date of the package. Those are older than the precompiled header, so the
# build tool sees no change. Therefore each build first runs this file as a script, which lists dates and sizes.
function(quorate_renew_when_stale target)
  set(header ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx)
  set(listing ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dates)
  add_custom_target(${target}_dates BYPRODUCTS ${listing} VERBATIM
    COMMENT "Checking the headers of ${target}"
    COMMAND ${CMAKE_COMMAND} -Dcompiler=${CMAKE_CXX_COMPILER} "-Dflags=${CMAKE_CXX_FLAGS}"
      "-Dfolders=$<TARGET_PROPERTY:${target},INCLUDE_DIRECTORIES>" -Dheader=${header} -Dlisting=${listing}
      -P ${CMAKE_CURRENT_FUNCTION_LIST_FILE})
  add_dependencies(${target} ${target}_dates)
  set_property(SOURCE ${header}.cxx APPEND PROPERTY OBJECT_DEPENDS ${listing})
endfunction()

if(NOT CMAKE_SCRIPT_MODE_FILE)
  return()
endif()
cmake_minimum_required(VERSION 4.4)
separate_arguments(flags UNIX_COMMAND "${flags}")
list(REMOVE_ITEM folders "")
list(TRANSFORM folders PREPEND -I)
# -H prints each header after some dots. An error is left to the real compilation.
execute_process(COMMAND ${compiler} -std=c++23 ${flags} ${folders} -M -H -x c++ ${header}
  OUTPUT_QUIET ERROR_VARIABLE said)
string(REGEX MATCHALL "\n\\.+ [^\n]+" files "\n${said}")
list(TRANSFORM files REPLACE "^\n\\.+ " "")
execute_process(COMMAND stat -L -c "%Y %s %n" ${compiler} ${files} OUTPUT_FILE ${listing}.new)
file(COPY_FILE ${listing}.new ${listing} ONLY_IF_DIFFERENT)
