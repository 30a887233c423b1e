# Headers that a release had elsewhere. Programs that include the old path still compile: it is made
# in the build folder, includes the new one, and is installed beside it. This keeps the folders of the tree
# free of files that only forward.
#
# A line for each: <old path> <new path>, and then any header that the old one brought in and the new one does not.
set(QUORATE_MOVED_HEADERS ${CMAKE_CURRENT_LIST_DIR}/moved_headers.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${QUORATE_MOVED_HEADERS})

# quorate_forward_moved_headers(<folder>): adds the old paths in <folder> to its library.
function(quorate_forward_moved_headers folder)
  set(made ${PROJECT_BINARY_DIR}/moved_headers/${folder})
  set(headers "")
  file(STRINGS ${QUORATE_MOVED_HEADERS} lines REGEX "^(net/)?${folder}/")
  if(folder STREQUAL "net")
    list(FILTER lines EXCLUDE REGEX "^net/service/")
  endif()
  foreach(line IN LISTS lines)
    string(REPLACE " " ";" paths "${line}")
    list(POP_FRONT paths old)
    list(GET paths 0 new)
    list(JOIN paths "\"\n#include \"" includes)
    file(CONFIGURE OUTPUT ${made}/${old} @ONLY CONTENT [=[
// Moved: include "@new@" instead.
#pragma once

#include "@includes@"
]=])
    list(APPEND headers ${old})
  endforeach()
  quorate_offer_headers(quorate_${folder} ${made} ${headers})
endfunction()
