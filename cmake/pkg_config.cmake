# quorate_pkg_config(<folder>): installs quorate-<folder>.pc, which says the same as the library's target.
function(quorate_pkg_config folder)
  # Where the files stand is found from the .pc file, so an installation can be moved.
  set(pkg_config_folder ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
  file(RELATIVE_PATH to_prefix /prefix/${pkg_config_folder} /prefix)
  string(REGEX REPLACE "/$" "" to_prefix "${to_prefix}")

  set(requires "")
  set(libraries "-L\${libdir} -lquorate_${folder}")
  get_target_property(links quorate_${folder} INTERFACE_LINK_LIBRARIES)
  foreach(link IN LISTS links)
    if(link MATCHES "^quorate::(.*)")
      list(APPEND requires "quorate-${CMAKE_MATCH_1} = ${PROJECT_VERSION}")
    elseif(link STREQUAL "fmt::fmt")
      list(APPEND requires fmt)
    elseif(link STREQUAL "OpenSSL::SSL")
      list(APPEND requires "libssl >= 3")
    elseif(link STREQUAL "OpenSSL::Crypto")
      list(APPEND requires "libcrypto >= 3")
    elseif(link STREQUAL "leveldb::leveldb")
      string(APPEND libraries " -lleveldb")
    elseif(link STREQUAL "Threads::Threads")
      string(APPEND libraries " -pthread")
    elseif(link MATCHES "^Boost::(json|serialization)$")
      string(APPEND libraries " -lboost_${CMAKE_MATCH_1}")
    elseif(NOT link STREQUAL "Boost::headers")
      message(FATAL_ERROR "cmake/pkg_config.cmake does not know how to link ${link}")
    endif()
  endforeach()
  list(JOIN requires ", " requires)

  set(flags "-I\${prefix}/${CMAKE_INSTALL_INCLUDEDIR} -I\${includedir}/parts")
  get_target_property(definitions quorate_${folder} INTERFACE_COMPILE_DEFINITIONS)
  if(definitions)
    list(JOIN definitions " -D" definitions)
    string(APPEND flags " -D${definitions}")
  endif()

  set(made ${PROJECT_BINARY_DIR}/quorate-${folder}.pc)
  file(CONFIGURE OUTPUT ${made} @ONLY CONTENT [=[
prefix=${pcfiledir}/@to_prefix@
includedir=${prefix}/@CMAKE_INSTALL_INCLUDEDIR@/quorate
libdir=${prefix}/@CMAKE_INSTALL_LIBDIR@

Name: quorate-@folder@
Description: Quorate's library @folder@; compile with -std=c++20 or later
Version: @PROJECT_VERSION@
Requires: @requires@
Cflags: @flags@
Libs: @libraries@
]=])
  install(FILES ${made} DESTINATION ${pkg_config_folder} COMPONENT devel)
endfunction()
