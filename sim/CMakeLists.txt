# The library knows only paxos. locks/ joins it to the lock service, and paxsim/ is the program. real/ is a library
# of its own.
quorate_library(sim WITHOUT locks paxsim real FRONT sim
  LINK quorate::paxos Boost::serialization Boost::json)
# quorate/sim.h declares both simulators.
quorate_offer_headers(quorate_sim sim/real/real_servers.h)
# tools/command_line.cc needs these headers; whoever uses the library does not.
target_include_directories(quorate_sim SYSTEM PRIVATE
  $<TARGET_PROPERTY:CLI11::CLI11,INTERFACE_INCLUDE_DIRECTORIES>)

# The page that `explain` fills becomes a string of the library.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS tools/explain.html)
file(READ tools/explain.html page)
set(page_source ${CMAKE_CURRENT_BINARY_DIR}/explain_page.cc)
file(CONFIGURE OUTPUT ${page_source} @ONLY CONTENT [=[
#include "sim/tools/explain.h"

std::string_view paxos::sim::ExplainTemplate() {
  return R"html(@page@)html";
}
]=])
target_sources(quorate_sim PRIVATE ${page_source})
if(NOT TARGET quorate_doors)
  return()
endif()

file(GLOB_RECURSE lock_sources CONFIGURE_DEPENDS locks/*.cc)
add_library(quorate_lock_sim STATIC EXCLUDE_FROM_ALL ${lock_sources})
target_link_libraries(quorate_lock_sim PUBLIC quorate::sim quorate::lockservice quorate_doors)
quorate_in_pieces(quorate_lock_sim)
quorate_precompile(quorate_lock_sim lockservice)

file(GLOB paxsim_sources CONFIGURE_DEPENDS paxsim/*.cc)
list(REMOVE_ITEM paxsim_sources ${CMAKE_CURRENT_SOURCE_DIR}/paxsim/paxsim.cc)
add_library(quorate_paxsim STATIC EXCLUDE_FROM_ALL ${paxsim_sources})
target_include_directories(quorate_paxsim PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(quorate_paxsim PUBLIC quorate_lock_sim)
quorate_in_pieces(quorate_paxsim)
quorate_precompile(quorate_paxsim lockservice)

add_executable(paxsim paxsim/paxsim.cc)
target_compile_options(paxsim PRIVATE ${QUORATE_TEST_OPTIONS})
target_link_libraries(paxsim PRIVATE quorate_paxsim CLI11::CLI11)
quorate_precompile(paxsim lockservice)
quorate_link_first(paxsim quorate_paxos quorate_sim quorate_lock_sim)
if(QUORATE_PROGRAMS)
  install(TARGETS paxsim COMPONENT lockd)
elseif(NOT QUORATE_TESTS)
  # A third of the whole build, and of no use to a program that has the library: built by name only.
  set_target_properties(paxsim PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
