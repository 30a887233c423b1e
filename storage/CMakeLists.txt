# cmake/package.cmake installs the room that is left out.
quorate_library(storage WITHOUT contract FRONT disk
  LINK quorate::paxos leveldb::leveldb Threads::Threads)
quorate_derives_from_leveldb(files/durable_env.cc files/durable_file.cc files/table_files.cc log/merge_gate.cc)
