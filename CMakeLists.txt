cmake_minimum_required(VERSION 4.4)
file(STRINGS quorate/version.h version REGEX "^#define QUORATE_VERSION_TEXT")
string(REGEX MATCH "[0-9.]+" version "${version}")
project(quorate VERSION ${version} LANGUAGES CXX
        DESCRIPTION "Multi-Paxos library, lock service and deterministic simulator")
set(oldest_GNU 16)
set(oldest_Clang 22)
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "Quorate needs g++ ${oldest_GNU} or clang++ ${oldest_Clang}, but ${CMAKE_CXX_COMPILER} is "
    "${CMAKE_CXX_COMPILER_VERSION}. cmake/toolchain installs one. Then configure a new build folder.")
endif()

# QUORATE_COMPONENTS, QUORATE_PROGRAMS and QUORATE_TESTS: what is built.
include(cmake/components.cmake)
option(QUORATE_INSTALL "Install what is built" ${PROJECT_IS_TOP_LEVEL})
option(QUORATE_WERROR "Treat warnings as errors" OFF)
# Many files in one compilation: a full build is quicker, one after a small change not.
option(QUORATE_UNITY "Compile each target as one unit" ON)
set(QUORATE_APART "" CACHE STRING "Files that change often and so stay out of the pieces: whole paths")
# Where the optimizer takes longer than it saves: command lines are read once, tests run once.
set(QUORATE_TEST_OPTIONS "" CACHE STRING "Compiler options for the files of tests and programs")

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and a file that is scanned stays out of the pieces
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
# `all_verify_interface_header_sets` compiles alone each public header that no file of its own name
# compiles first (tests/layering_test).
set(CMAKE_VERIFY_INTERFACE_HEADER_SETS ON)
if(PROJECT_IS_TOP_LEVEL)
  if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
    set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, RelWithDebInfo, Debug or None" FORCE)
  endif()
  add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>)
endif()
# A failed check names its file from here on, wherever the tree stands.
add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # Wrong about std::variant and std::optional wherever g++ inlines their moves; which places those
  # are changes with every flag. The sanitizers and clang++ look for what it looks for.
  add_compile_options(-Wno-maybe-uninitialized)
endif()
# The libraries are position-independent, so that they link into a shared object. With this, their
# functions are inlined into each other all the same.
add_compile_options(-fno-semantic-interposition)
if(QUORATE_WERROR)
  add_compile_options(-Werror)
endif()

find_program(QUORATE_CCACHE ccache)
if(QUORATE_CCACHE AND PROJECT_IS_TOP_LEVEL AND NOT DEFINED CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${QUORATE_CCACHE})
endif()

include(GNUInstallDirs)
include(cmake/hardening.cmake)
include(cmake/pieces.cmake)
include(cmake/precompiled.cmake)
include(cmake/headers.cmake)

# quorate_library(<name> [WITHOUT <room>...] [ALSO <folder>] [API <header>...] [FRONT <name>...] LINK <target>...):
# the library of the current folder, and of the one in the tree that ALSO names.
# It is made of every .cc and .h there and in its rooms (subfolders), except those named behind
# WITHOUT. With API, only those headers are offered to users and compiled alone. FRONT names its headers in quorate/.
# Of its headers, those are installed that cmake/public_headers.cmake finds.
# A header includes as "<folder>/<room>/<name>.h".
function(quorate_library folder)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "ALSO" "WITHOUT;API;FRONT;LINK")
  set(folders ${CMAKE_CURRENT_SOURCE_DIR})
  if(arg_ALSO)
    list(APPEND folders ${PROJECT_SOURCE_DIR}/${arg_ALSO})
  endif()
  list(TRANSFORM folders APPEND /*.cc OUTPUT_VARIABLE patterns)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${patterns})
  list(TRANSFORM folders APPEND /*.h OUTPUT_VARIABLE patterns)
  file(GLOB_RECURSE headers CONFIGURE_DEPENDS ${patterns})
  foreach(room IN LISTS arg_WITHOUT)
    file(GLOB_RECURSE left_out ${room}/*.cc ${room}/*.h)
    list(REMOVE_ITEM sources ${left_out} "")
    list(REMOVE_ITEM headers ${left_out} "")
  endforeach()
  if(arg_API)
    list(TRANSFORM arg_API PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ OUTPUT_VARIABLE headers)
  endif()
  add_library(quorate_${folder} STATIC ${sources})
  add_library(quorate::${folder} ALIAS quorate_${folder})
  set_target_properties(quorate_${folder} PROPERTIES
    POSITION_INDEPENDENT_CODE ON
    EXPORT_NAME ${folder})
  # The headers stay C++20, so that a program which embeds the library keeps its own standard.
  target_compile_features(quorate_${folder} PUBLIC cxx_std_20)
  list(TRANSFORM arg_FRONT REPLACE ".+" "${PROJECT_SOURCE_DIR}/quorate/\\0.h")
  list(APPEND headers ${arg_FRONT})
  string(REPLACE "${PROJECT_SOURCE_DIR}/" "" paths "${headers}")
  quorate_offer_headers(quorate_${folder} ${paths})
  list(TRANSFORM sources REPLACE "\\.cc$" ".h" OUTPUT_VARIABLE compiled_headers)
  list(REMOVE_ITEM headers ${compiled_headers})
  if(PROJECT_IS_TOP_LEVEL AND headers)
    add_library(quorate_${folder}_headers INTERFACE)
    target_sources(quorate_${folder}_headers INTERFACE FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR} FILES ${headers})
    target_link_libraries(quorate_${folder}_headers INTERFACE quorate_${folder})
  endif()
  target_link_libraries(quorate_${folder} PUBLIC ${arg_LINK})
  if(folder MATCHES "^(paxos|lockservice)$")
    # A piece is large. By default g++ stops inlining in it before it comes to the moves of strings.
    target_compile_options(quorate_${folder} PRIVATE
      $<$<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:Release>>:--param=inline-unit-growth=200>)
  endif()
  quorate_in_pieces(quorate_${folder})
  if(folder STREQUAL "lockservice")
    quorate_precompile(quorate_${folder} lockservice)
  else()
    quorate_precompile(quorate_${folder} paxos)
  endif()
  if(NOT QUORATE_INSTALL)
    # Part of another project: built if that links to it.
    set_target_properties(quorate_${folder} PROPERTIES EXCLUDE_FROM_ALL ON)
    return()
  endif()
  install(TARGETS quorate_${folder} EXPORT quorate ARCHIVE COMPONENT devel INCLUDES DESTINATION ${installed_include_folders})
endfunction()

# quorate_program(<name> [LAYER <layer>] LINK <target>...): <name>.cc of the current folder, or all that is in <name>/.
# The layer is that of quorate_precompile. SOURCES names other files in their place.
function(quorate_program name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "LAYER" "SOURCES;LINK")
  if(NOT arg_LAYER)
    set(arg_LAYER lockservice)
  endif()
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${name}/*.cc)
  if(arg_SOURCES)
    set(sources ${arg_SOURCES})
  elseif(NOT sources)
    set(sources ${name}.cc)
  endif()
  add_executable(${name} ${sources})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_options(${name} PRIVATE ${QUORATE_TEST_OPTIONS})
  target_link_libraries(${name} PRIVATE ${arg_LINK})
  quorate_in_pieces(${name})
  quorate_precompile(${name} ${arg_LAYER})
endfunction()

# quorate_link_first(<program> <library>...): of an inline function, the linker keeps the first copy that it
# sees. If that is the unoptimized one of a program's own file, simulations take half as long again.
function(quorate_link_first program)
  if(QUORATE_TEST_OPTIONS)
    list(TRANSFORM ARGN REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE files)
    target_link_options(${program} PRIVATE LINKER:--whole-archive ${files} LINKER:--no-whole-archive)
  endif()
endfunction()

# What `./dev demo` needs.
add_custom_target(quorate_programs)

if(builds_quoratectl OR QUORATE_TESTS)
  add_subdirectory(cli)
endif()
foreach(component IN LISTS components)
  string(REGEX REPLACE "^realsim$" "sim/real" folder ${component})
  add_subdirectory(${folder})
endforeach()
if(QUORATE_PROGRAMS AND "sim" IN_LIST components)
  add_subdirectory(bench)
endif()
include(cmake/tuning.cmake)
if(QUORATE_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(QUORATE_INSTALL)
  include(cmake/package.cmake)
endif()
