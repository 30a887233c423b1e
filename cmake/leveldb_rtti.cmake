# quorate_derives_from_leveldb(<file>...): these files of the current folder define classes that derive from
# LevelDB's. LevelDB's own build, vcpkg's and Conan's leave out type information, so the files must do without it too.
# Distributions keep it, and there the files stay as they are: sanitizers check virtual calls by it.
include(CheckCXXSourceCompiles)
block()
  set(CMAKE_REQUIRED_LIBRARIES leveldb::leveldb)
  unset(QUORATE_LEVELDB_HAS_RTTI CACHE)  # this run may have found another LevelDB
  check_cxx_source_compiles([[
    #include <leveldb/env.h>
    struct Derived : leveldb::EnvWrapper { using EnvWrapper::EnvWrapper; };
    int main() { static Derived derived(leveldb::Env::Default()); }
  ]] QUORATE_LEVELDB_HAS_RTTI)
endblock()

function(quorate_derives_from_leveldb)
  if(NOT QUORATE_LEVELDB_HAS_RTTI)
    set_source_files_properties(${ARGN} PROPERTIES
      COMPILE_OPTIONS -fno-rtti SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
  endif()
endfunction()
