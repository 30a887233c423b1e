// A stand-in for a data directory that may be opened without changing the original. LevelDB cannot
// open a database without writing to it.
//
// It is a folder in TMPDIR with a copy of each small file, and a link to each large one. The large
// ones are tables, logs and snapshots, which an opening reads or removes, and never writes to.
#pragma once

#include <string>

#include "quorate/result.h"
#include "storage/anchor.h"
#include "storage/files/file_system.h"
#include "storage/identity.h"

namespace paxos::service::detail {

class ScratchCopy final : public storage::FileSystem {
 public:
  // The code of a failure of the scratch folder, as opposed to one of the original.
  static constexpr ErrorCode kOwnFailure = ErrorCode::kOverloaded;

  ScratchCopy() = default;
  ~ScratchCopy() override;
  ScratchCopy(const ScratchCopy&) = delete;
  ScratchCopy& operator=(const ScratchCopy&) = delete;

  // Once. No process may write to `directory` while the copy is in use.
  Status Make(const std::string& directory);
  // In place of Make, for a folder with nothing in it.
  Status MakeEmpty();
  // In place of Make, for a log that is to be read whatever its small files are like. The copy has
  // this identity and anchor, no verdict, and no file with an unreadable sector.
  Status MakeOpenable(const std::string& directory, const storage::Identity& identity,
                      const storage::Anchor& anchor);
  // Copies all bytes of a folder of the original, if it has one, for who writes to its files.
  Status CopyFolder(const std::string& name);
  // Open it with this object as the file system.
  [[nodiscard]] const std::string& path() const { return path_; }
  // `status` with the paths of the original, unless the failure is the scratch folder's.
  [[nodiscard]] Status OfOriginal(const Status& status) const;

  using OpenFile = Result<std::unique_ptr<storage::File>>;
  OpenFile Create(const std::string& path) override;
  OpenFile OpenExisting(const std::string& path) override;
  Status Rename(const std::string& from, const std::string& to) override;
  Status Remove(const std::string& path) override;
  Status CreateDirectory(const std::string& path) override;
  Status SyncDirectory(const std::string& path) override;
  Result<std::uint64_t> FreeBytes(const std::string& path) override;

 private:
  Status Copy(const std::string& name);
  Status LinkAllIn(const std::string& folder, const std::string& name_in_copy);

  std::string original_;
  std::string path_;
  bool skips_damaged_files_ = false;
};

}  // namespace paxos::service::detail
