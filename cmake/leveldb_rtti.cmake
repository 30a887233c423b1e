# The storage derives from LevelDB's classes, and so needs their type information. LevelDB's own build leaves
# that out. Without this check, the user would learn it from the linker, at the end of the build.
include(CheckCXXSourceCompiles)
block()
  set(CMAKE_REQUIRED_LIBRARIES leveldb::leveldb)
  check_cxx_source_compiles([[
    #include <leveldb/env.h>
    struct Derived : leveldb::EnvWrapper { using EnvWrapper::EnvWrapper; };
    int main() { static Derived derived(leveldb::Env::Default()); }
  ]] QUORATE_LEVELDB_HAS_RTTI)
endblock()
if(NOT QUORATE_LEVELDB_HAS_RTTI)
  unset(QUORATE_LEVELDB_HAS_RTTI CACHE)  # the next run may find another one
  message(FATAL_ERROR
    "A class that derives from leveldb::Env does not link with the LevelDB of ${leveldb_DIR}. Most likely that "
    "was built without RTTI, as LevelDB's own CMakeLists.txt does it. Use your distribution's package, or take "
    "-fno-rtti out of that file and build LevelDB again. CMakeFiles/CMakeError.log has the linker's words.")
endif()
