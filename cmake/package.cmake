# What is installed beside libraries, headers and programs, and the Debian packages that `cpack` makes of
# it all. Parts of an installation (`cmake --install BUILD --component PART`): devel, lockd, quoratectl.

# ---- for CMake and for pkg-config ----------------------------------------------------------------

include(cmake/pkg_config.cmake)
foreach(component IN LISTS components)
  quorate_pkg_config(${component})
endforeach()

# find_package(quorate) gives the libraries that were built; with COMPONENTS, only what those need is
# looked for.
include(CMakePackageConfigHelpers)
list(JOIN components "|" installed_pattern)
set(package_folder ${CMAKE_INSTALL_LIBDIR}/cmake/quorate)
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/quorate-config.cmake @ONLY CONTENT [=[
include(CMakeFindDependencyMacro)
set(quorate_installed @components@)
if(NOT quorate_FIND_COMPONENTS)
  set(quorate_FIND_COMPONENTS ${quorate_installed})
endif()
# A component that is not here needs nothing: it may be optional.
set(quorate_wanted ${quorate_FIND_COMPONENTS})
list(FILTER quorate_wanted INCLUDE REGEX "^(@installed_pattern@)$")
if("realsim" IN_LIST quorate_wanted)
  list(APPEND quorate_wanted service)
endif()
find_dependency(fmt)
find_dependency(Threads)
if(quorate_wanted MATCHES "storage|service")
  find_dependency(leveldb)
endif()
if(quorate_wanted MATCHES "net|service")
  find_dependency(OpenSSL 3)
endif()
if(quorate_wanted MATCHES "net|service")
  find_dependency(Boost 1.81)
endif()
if(quorate_wanted MATCHES "service")
  find_dependency(Boost 1.81 COMPONENTS serialization)
endif()
if(quorate_wanted MATCHES "lockservice")
  find_dependency(Boost 1.81 COMPONENTS json)
endif()
if(quorate_wanted MATCHES "sim")
  find_dependency(Boost 1.81 COMPONENTS serialization json)
endif()
include(${CMAKE_CURRENT_LIST_DIR}/quorate-targets.cmake)
foreach(component IN LISTS quorate_FIND_COMPONENTS)
  if(TARGET quorate::${component})
    set(quorate_${component}_FOUND TRUE)
  elseif(quorate_FIND_REQUIRED_${component})
    set(quorate_FOUND FALSE)
    set(quorate_NOT_FOUND_MESSAGE "this installation of quorate has no component ${component}")
  endif()
endforeach()
]=])
write_basic_package_version_file(${PROJECT_BINARY_DIR}/quorate-config-version.cmake
  COMPATIBILITY AnyNewerVersion)
install(FILES
  ${PROJECT_BINARY_DIR}/quorate-config.cmake ${PROJECT_BINARY_DIR}/quorate-config-version.cmake
  DESTINATION ${package_folder} COMPONENT devel)
install(EXPORT quorate NAMESPACE quorate:: FILE quorate-targets.cmake
  DESTINATION ${package_folder} COMPONENT devel)

# ---- the contract of a storage -------------------------------------------------------------------

# It is all in headers, and needs only the component paxos. Whoever uses it brings GoogleTest.
file(GLOB_RECURSE contract CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} storage/contract/*.h)
quorate_install_headers(${contract} storage/post.h)

# ---- licence, manual, examples and service, where Debian has them --------------------------------

set(doc_folder ${CMAKE_INSTALL_DATAROOTDIR}/doc)
install(FILES LICENSE DESTINATION ${doc_folder}/libquorate-dev RENAME copyright COMPONENT devel)
install(DIRECTORY examples/ DESTINATION ${doc_folder}/libquorate-dev/examples COMPONENT devel)
include(cmake/manual.cmake)
quorate_manual_files(manual)
quorate_install_manual(${doc_folder}/libquorate-dev devel ${manual})
# An installation must not fail for lack of Doxygen. The reference goes straight to its place, so that
# `sudo cmake --install` leaves no folder of root's in the build.
string(CONFIGURE [==[
  cmake_path(APPEND CMAKE_INSTALL_PREFIX [=[@doc_folder@]=] libquorate-dev api OUTPUT_VARIABLE api)
  execute_process(COMMAND [=[@PROJECT_SOURCE_DIR@/cmake/api_reference]=] "$ENV{DESTDIR}${api}"
    RESULT_VARIABLE failed OUTPUT_QUIET ERROR_VARIABLE why ERROR_STRIP_TRAILING_WHITESPACE)
  if(failed)
    message(STATUS "No API reference is installed: ${why}")
  endif()
]==] install_reference @ONLY)
install(CODE "${install_reference}" COMPONENT devel)
if(builds_quoratectl)
  quorate_install_manual(${doc_folder}/quoratectl quoratectl ${manual})
  install(FILES LICENSE DESTINATION ${doc_folder}/quoratectl RENAME copyright COMPONENT quoratectl)
endif()
if(QUORATE_PROGRAMS)
  list(FILTER manual EXCLUDE REGEX "^deploy/")  # all of it follows, with the rights of its scripts
  quorate_install_manual(${doc_folder}/quorate-lockd lockd ${manual})
  install(FILES LICENSE DESTINATION ${doc_folder}/quorate-lockd RENAME copyright COMPONENT lockd)
  install(FILES deploy/systemd/lockd.service deploy/systemd/lockd-user.service
    DESTINATION lib/systemd/system COMPONENT lockd)
  install(DIRECTORY deploy DESTINATION ${doc_folder}/quorate-lockd COMPONENT lockd
    REGEX "/(first-start|roll-out)$" PERMISSIONS
      OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
endif()

# ---- Debian packages -----------------------------------------------------------------------------

set(CPACK_GENERATOR DEB)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL devel)
if(QUORATE_PROGRAMS)
  list(APPEND CPACK_COMPONENTS_ALL lockd)
endif()
if(builds_quoratectl)
  list(APPEND CPACK_COMPONENTS_ALL quoratectl)
endif()
set(CPACK_PACKAGE_CONTACT "The authors of Quorate <authors@quorate.invalid>")
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_STRIP_FILES ON)

# The static libraries were compiled against these versions, whose symbols they name. Debian's LevelDB
# names Snappy for linking but does not depend on it.
string(REGEX MATCH "^[0-9]+" fmt_major "${fmt_VERSION}")
math(EXPR fmt_next "${fmt_major} + 1")
set(needs "libfmt-dev (>= ${fmt_major})" "libfmt-dev (<< ${fmt_next}~)")
if(TARGET quorate::storage)
  string(REGEX MATCH "^[0-9]+\\.[0-9]+" leveldb "${leveldb_VERSION}")
  list(APPEND needs "libleveldb-dev (>= ${leveldb})" libsnappy-dev)
endif()
if(TARGET quorate::net)
  list(APPEND needs "libssl-dev (>= 3)")
endif()
if(Boost_FOUND)
  set(boost ${Boost_VERSION_MAJOR}.${Boost_VERSION_MINOR})
  list(APPEND needs libboost${boost}-dev)
  foreach(library IN LISTS boost_libraries)
    list(APPEND needs libboost-${library}${boost}-dev)
  endforeach()
endif()
list(JOIN needs ", " CPACK_DEBIAN_DEVEL_PACKAGE_DEPENDS)
set(CPACK_DEBIAN_DEVEL_PACKAGE_NAME libquorate-dev)
set(CPACK_DEBIAN_DEVEL_PACKAGE_RECOMMENDS quoratectl)
set(CPACK_DEBIAN_DEVEL_PACKAGE_SECTION libdevel)
set(CPACK_COMPONENT_DEVEL_DESCRIPTION "Multi-Paxos library: headers and static libraries
A replicated log, exactly-once commands and linearizable reads for a C++ program, and a simulator that
crashes it.")

set(CPACK_DEBIAN_LOCKD_PACKAGE_NAME quorate-lockd)
set(CPACK_DEBIAN_LOCKD_PACKAGE_SECTION net)
set(CPACK_DEBIAN_LOCKD_PACKAGE_SHLIBDEPS ON)
set(CPACK_COMPONENT_LOCKD_DESCRIPTION "Lock service on several machines
The server lockd and the command lockctl: locks with queues, leases and fencing tokens that survive the
loss of a minority of the servers. paxsim, which simulates them, is here too.")

set(CPACK_DEBIAN_QUORATECTL_PACKAGE_NAME quoratectl)
set(CPACK_DEBIAN_QUORATECTL_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_QUORATECTL_PACKAGE_SHLIBDEPS ON)
set(CPACK_COMPONENT_QUORATECTL_DESCRIPTION "Command line for programs that embed Quorate
Shows, creates, moves, verifies and backs up their groups, and issues their certificates.")
include(CPack)
