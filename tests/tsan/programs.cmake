# What a build with ThreadSanitizer has besides the usual programs. The target quorate_thread_tests is CI's share.

# tsan.supp names a function of LevelDB, and the shared library has no symbol for it.
find_library(QUORATE_STATIC_LEVELDB libleveldb.a REQUIRED)
link_libraries(-Wl,--whole-archive ${QUORATE_STATIC_LEVELDB} -Wl,--no-whole-archive snappy)

# Few tests of the lock service have threads, and the others take long to compile.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS lockservice/*.cc)
list(REMOVE_ITEM sources ${process_tests} ${door_tests})
foreach(source IN LISTS sources)
  file(STRINGS ${source} includes REGEX "^#include .*(<thread>|<future>|_io[.]h|own_server[.]h|line_writer[.]h)")
  if(includes)
    list(APPEND thread_tests ${source})
  endif()
endforeach()
quorate_test(lock_threads_test LABEL unit SOURCES ${thread_tests} LINK quorate::lockservice)
quorate_precompile(lock_threads_test lockservice)

add_executable(planted_race tsan/planted_race.cc)
add_test(NAME ThreadSanitizerTest.ReportsARaceInMemcmp COMMAND planted_race)
set_tests_properties(ThreadSanitizerTest.ReportsARaceInMemcmp PROPERTIES
  LABELS threads-unit-quick PASS_REGULAR_EXPRESSION "ThreadSanitizer: data race")

add_custom_target(quorate_thread_tests)
add_dependencies(quorate_thread_tests ${threaded_binaries} planted_race)
