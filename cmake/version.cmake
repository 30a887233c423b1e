# The library quorate_version has what `--version` says: the version, and the commit where that is known.
# It is a file of its own, so that a new commit compiles nothing else. Unlike the programs' own files, it always has
# the libraries' compiler options, so it also knows whether those are optimized.
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/archived_commit.txt commit REGEX "^[0-9a-f]+$")
find_package(Git QUIET)
if(GIT_FOUND AND EXISTS ${PROJECT_SOURCE_DIR}/.git)
  set(git ${GIT_EXECUTABLE} -C ${PROJECT_SOURCE_DIR} rev-parse)
  execute_process(COMMAND ${git} --short HEAD OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  execute_process(COMMAND ${git} --absolute-git-dir
    OUTPUT_VARIABLE git_folder OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  if(EXISTS ${git_folder}/logs/HEAD)  # it grows with each commit and checkout
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${git_folder}/logs/HEAD)
  endif()
endif()
if("${commit}" STREQUAL "")
  set(commit "$ENV{QUORATE_COMMIT}")  # for a copy of the sources without git, as in the Containerfile
endif()
if("${commit}" STREQUAL "")
  set(commit unknown)
endif()

set(generated ${PROJECT_BINARY_DIR}/generated)
file(CONFIGURE OUTPUT ${generated}/cli/version.h CONTENT [=[
#pragma once

namespace paxos::cli {
const char* VersionAndCommit();
// What lockd says at its start if the libraries were compiled without optimization; else null.
const char* UnoptimizedWarning();
}
]=])
file(CONFIGURE OUTPUT ${generated}/cli/version.cc @ONLY CONTENT [=[
#include "cli/version.h"

const char* paxos::cli::VersionAndCommit() { return "@PROJECT_VERSION@ (commit @commit@)"; }

const char* paxos::cli::UnoptimizedWarning() {
#ifdef __OPTIMIZE__
  return nullptr;
#else
  return "this lockd is not optimized, and many times slower than a release build: do not measure or deploy it";
#endif
}
]=])
add_library(quorate_version STATIC ${generated}/cli/version.cc)
target_include_directories(quorate_version PUBLIC ${generated})
