// A paxos::Storage of one's own: one file, to which each batch is appended as a frame.
//
//   size u32 | checksum of the size u32 | checksum of the bytes u32 | bytes
//
// It is as short as the contract allows. It keeps no snapshots, holds the whole log in memory too,
// and syncs on the node's thread, which does nothing else meanwhile. A store for production syncs
// on a thread of its own, and locks its directory against a second process.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/storage.h"

namespace example {

class FileStore final : public paxos::Storage {
 public:
  // Runs a function later, on the node's thread.
  using Post = std::function<void(std::function<void()>)>;

  // Once for each node, in a directory that exists. Open never makes a log: a node with an empty
  // one in place of a lost one has forgotten its promises.
  static paxos::Status Init(const std::string& directory);
  static paxos::Result<std::unique_ptr<FileStore>> Open(const std::string& directory, Post post);
  ~FileStore() override;

  // Who hears what became of batches: the node. Before the first Write.
  void Start(paxos::StorageEvents& events) { events_ = &events; }

  paxos::Status Adopt(const paxos::Genesis& genesis) override;
  paxos::Result<paxos::DurableState> Recover() override;
  paxos::Result<std::vector<paxos::ChosenEntry>> ReadChosen(paxos::Slot first, paxos::Slot last,
                                                            std::size_t bytes_max) override;
  void Write(std::vector<paxos::Record> batch, paxos::PersistSeq seq) override;

 private:
  // A batch, or the founders.
  struct Frame {
    paxos::PersistSeq seq{};
    std::vector<paxos::Record> records{};
    std::string founders{};

    template <class Archive>
    friend void serialize(Archive& ar, Frame& f, unsigned /*version*/) {
      ar& paxos::Named("seq", f.seq) & paxos::Named("records", f.records) &
          paxos::Named("founders", f.founders);
    }
  };

  FileStore(std::string path, Post post);

  paxos::Status Load();
  paxos::Result<std::size_t> Replay(std::string_view log);
  void WriteWaiting();
  paxos::Status Append(const std::vector<Frame>& frames);
  void Remember(const Frame& frame);

  std::string path_;
  Post post_;
  int fd_ = -1;
  paxos::StorageEvents* events_ = nullptr;
  std::vector<Frame> waiting_;
  bool has_failed_ = false;
  // Posted functions hold it weakly, and do nothing once the store is gone.
  std::shared_ptr<FileStore*> self_ = std::make_shared<FileStore*>(this);

  // What the file holds.
  std::string founders_;
  paxos::DurableState state_;  // without `accepted` and `log_bytes`
  std::map<paxos::Slot, paxos::AcceptedEntry> slots_;
};

}  // namespace example
