# cmake/package.cmake installs the two rooms that are left out.
quorate_library(storage WITHOUT contract examples FRONT disk
  LINK quorate::paxos leveldb::leveldb Threads::Threads)
