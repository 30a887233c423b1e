# How the headers reach a user's program: installed, or from a build that has this project as a part. Both get the
# copies that copy_headers.cmake makes of the public headers. The project's own files, and its tests, use the tree.
include(${CMAKE_CURRENT_LIST_DIR}/copy_headers.cmake)
include_directories(${PROJECT_SOURCE_DIR})
set(installed_include_folders ${CMAKE_INSTALL_INCLUDEDIR} ${CMAKE_INSTALL_INCLUDEDIR}/quorate/parts)

# quorate_install_headers(<path>...)
function(quorate_install_headers)
  string(CONFIGURE [==[
    cmake_policy(VERSION 3.25)
    include([=[@PROJECT_SOURCE_DIR@/cmake/copy_headers.cmake]=])
    cmake_path(APPEND CMAKE_INSTALL_PREFIX [=[@CMAKE_INSTALL_INCLUDEDIR@]=] quorate OUTPUT_VARIABLE to)
    cmake_path(ABSOLUTE_PATH to)
    quorate_copy_headers([=[@PROJECT_SOURCE_DIR@]=] "$ENV{DESTDIR}${to}" @ARGN@)
    list(TRANSFORM quorate_copied PREPEND "${to}/")
    list(APPEND CMAKE_INSTALL_MANIFEST_FILES ${quorate_copied})
  ]==] code @ONLY)
  install(CODE "${code}" COMPONENT devel)
endfunction()

# quorate_offer_headers(<library> <path>...): those who link the library can include the public ones of these files.
function(quorate_offer_headers library)
  if(PROJECT_IS_TOP_LEVEL OR QUORATE_TESTS)
    target_include_directories(${library} INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
  else()
    set(copies ${PROJECT_BINARY_DIR}/include)
    quorate_copy_headers(${PROJECT_SOURCE_DIR} ${copies}/quorate ${ARGN})
    list(TRANSFORM ARGN PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE originals)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${originals})
    target_include_directories(${library} INTERFACE
      $<BUILD_INTERFACE:${copies}> $<BUILD_INTERFACE:${copies}/quorate/parts>)
  endif()
  if(QUORATE_INSTALL)
    quorate_install_headers(${ARGN})
  endif()
endfunction()
