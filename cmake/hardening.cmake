# With QUORATE_HARDENED, everything is built with the hardening flags that Debian gives its own packages. They
# are asked for, since they differ between releases and processors. The programs also take the standard library
# of their compiler along, since that of the machine which installs them may be older.
option(QUORATE_HARDENED "Build with Debian's hardening flags; needs dpkg-dev" OFF)
if(NOT QUORATE_HARDENED)
  return()
endif()
find_program(QUORATE_BUILDFLAGS dpkg-buildflags)
if(NOT QUORATE_BUILDFLAGS)
  message(FATAL_ERROR "QUORATE_HARDENED needs dpkg-buildflags: install the package dpkg-dev")
endif()
foreach(kind IN ITEMS CPPFLAGS CXXFLAGS LDFLAGS)
  execute_process(
    COMMAND ${CMAKE_COMMAND} -E env "DEB_BUILD_MAINT_OPTIONS=hardening=+all reproducible=-all optimize=-lto"
      ${QUORATE_BUILDFLAGS} --get ${kind}
    OUTPUT_VARIABLE flags COMMAND_ERROR_IS_FATAL ANY)
  separate_arguments(flags UNIX_COMMAND "${flags}")
  list(FILTER flags EXCLUDE REGEX "^-(g|O.)$")  # the build type says these
  if(kind STREQUAL "LDFLAGS")
    add_link_options(${flags})
  else()
    add_compile_options(${flags})
  endif()
endforeach()
add_link_options(-static-libstdc++)
