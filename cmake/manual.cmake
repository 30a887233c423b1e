# The manual in an installation: README.md and, link by link, all that it leads to. Each file keeps its place
# in the tree, and a header or script that a page links to comes along, so every link works there too.

# quorate_link_targets(<variable> <page>): what the page links to, relative to the root of the tree.
function(quorate_link_targets variable page)
  file(READ "${PROJECT_SOURCE_DIR}/${page}" text)
  string(REPLACE "](" "<link>" text "${text}")  # a list cannot hold a lone bracket
  string(REGEX MATCHALL "<link>[A-Za-z0-9_./-]+" links "${text}")
  cmake_path(GET page PARENT_PATH folder)
  set(targets "")
  foreach(link IN LISTS links)
    string(REPLACE "<link>" "" link "${link}")
    cmake_path(SET target NORMALIZE "./${folder}/${link}")
    # Neither a web address nor a lambda in a snippet names a file.
    if(EXISTS "${PROJECT_SOURCE_DIR}/${target}" AND NOT target MATCHES "^\\.\\.")
      list(APPEND targets "${target}")
    endif()
  endforeach()
  set(${variable} "${targets}" PARENT_SCOPE)
endfunction()

# quorate_manual_files(<variable>). A folder stands for its README.md, or without one for all its files.
function(quorate_manual_files variable)
  set(files "")
  set(waiting README.md)
  while(NOT "${waiting}" STREQUAL "")
    list(POP_FRONT waiting name)
    cmake_path(NORMAL_PATH name)
    set(path "${PROJECT_SOURCE_DIR}/${name}")
    set(next "")
    if(EXISTS "${path}/README.md")
      set(next "${name}/README.md")
    elseif(IS_DIRECTORY "${path}")
      file(GLOB_RECURSE next CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}" "${path}/*")
    elseif(EXISTS "${path}" AND NOT name IN_LIST files)  # the container image is built without README.md
      list(APPEND files "${name}")
      if(name MATCHES "\\.md$")
        set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${path}")
        quorate_link_targets(next "${name}")
      endif()
    endif()
    list(APPEND waiting ${next})
  endwhile()
  set(${variable} "${files}" PARENT_SCOPE)
endfunction()

# quorate_install_manual(<folder> <component> <file>...)
function(quorate_install_manual folder component)
  foreach(name IN LISTS ARGN)
    cmake_path(GET name PARENT_PATH place)
    install(FILES "${name}" DESTINATION "${folder}/${place}" COMPONENT ${component})
  endforeach()
endfunction()
