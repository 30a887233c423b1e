# quorate_copy_headers(<from> <to> <path>...): copies those of these headers that are public, for a user's program.
# This file is also read when the project is installed.
#
# In the tree, a header includes "storage/storage_options.h". If a user's program had a file of that name, the
# compiler would take that one. So the copies include each other by relative paths, which come before all others.
#
#   <to>/service.h                   quorate/service.h of the tree. The folder above <to> is searched.
#   <to>/net/service/shell.h         the library's own parts
#   <to>/parts/net -> ../net         is searched too, for programs that include "net/service/shell.h". If <to>
#                                    itself were, our client.h could hide a user's.
include(${CMAKE_CURRENT_LIST_DIR}/public_headers.cmake)
function(quorate_copy_headers from to)
  quorate_public_headers(public "${from}")
  set(files "")
  foreach(path IN LISTS ARGN)
    if(NOT path IN_LIST public)
      continue()
    endif()
    file(READ "${from}/${path}" text)
    string(REGEX REPLACE "^quorate/" "" path "${path}")
    string(REGEX REPLACE "[^/]+$" "" up "${path}")
    string(REGEX REPLACE "[^/]+" ".." up "${up}")
    string(REGEX REPLACE "\n#include \"(paxos|storage|net|service|lockservice|sim|cli)/" "\n#include \"${up}\\1/" text "${text}")
    string(REPLACE "\n#include \"quorate/" "\n#include \"${up}" text "${text}")
    set(former "")
    if(EXISTS "${to}/${path}")
      file(READ "${to}/${path}" former)
    endif()
    if(NOT text STREQUAL former)
      file(WRITE "${to}/${path}" "${text}")
      file(CHMOD "${to}/${path}" PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
    endif()
    list(APPEND files "${path}")
    if(path MATCHES "^([^/]+)/" AND NOT "parts/${CMAKE_MATCH_1}" IN_LIST files)
      list(APPEND files parts/${CMAKE_MATCH_1})
      file(MAKE_DIRECTORY "${to}/parts")
      file(CREATE_LINK ../${CMAKE_MATCH_1} "${to}/parts/${CMAKE_MATCH_1}" SYMBOLIC)
    endif()
  endforeach()
  # Whatever the umask is, all users may read them.
  file(GLOB_RECURSE folders LIST_DIRECTORIES true "${to}/*")
  foreach(folder IN LISTS folders to)
    if(IS_DIRECTORY "${folder}")
      file(CHMOD "${folder}" PERMISSIONS
        OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
    endif()
  endforeach()
  set(quorate_copied ${files} PARENT_SCOPE)
endfunction()
