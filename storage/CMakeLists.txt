quorate_library(storage WITHOUT contract examples
  LINK quorate::paxos leveldb::leveldb Threads::Threads)

# The contract suite is no part of the library: it is all in headers, and whoever uses it brings GoogleTest.
if(QUORATE_INSTALL)
  install(DIRECTORY contract DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/quorate/storage COMPONENT devel)
  install(DIRECTORY examples/file_store
    DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/libquorate-dev/examples COMPONENT devel)
endif()
