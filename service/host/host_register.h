// A host's own register (files/register.h), and its file. Any thread may call it.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "net/service/log.h"
#include "service/host/packed_register.h"
#include "storage/worker.h"

namespace paxos::service::detail {

class HostRegister {
 public:
  // It never changes, so it is read without a lock.
  struct Version {
    PackedRegister known{};
    std::uint64_t digest = 0;
  };

  // `pool` must outlive it. `on_change` follows each merge that has brought news, and must not
  // wait.
  HostRegister(std::string path, storage::detail::ThreadPool& pool, Log log,
               std::function<void()> on_change);
  // A file that cannot be read is renamed, and the other hosts fill the register again.
  Status Load();

  [[nodiscard]] std::shared_ptr<const Version> current() const;
  // It counts at once, and is saved in the background. kConflict: it would be too large.
  Status Merge(const Register& news);
  // Writes the file if it lacks something, and then calls `then`, on a thread that may wait.
  void Save(std::function<void(const Status&)> then = {});
  // Drops the calls of Save that wait, and writes the file a last time.
  void Close();

 private:
  Status Write();

  const std::string path_;
  const Log log_;
  const std::function<void()> on_change_;
  mutable paxos::detail::Mutex mutex_;
  std::shared_ptr<const Version> current_ PAXOS_GUARDED_BY(mutex_);
  // ---- for the writer
  std::shared_ptr<const Version> saved_;
  bool is_failing_ = false;
  storage::Worker writer_;
};

}  // namespace paxos::service::detail
