// A machine's disk. Its files are real ones in a folder of their own, which plays the page cache:
// reading, mapping and locking them needs no simulation. Beside them, the disk keeps what is
// durable. That is the bytes of a file as of its last sync, and the names in a directory as of the
// directory's last sync, which is all that POSIX promises.
//
// A power loss makes the folder anew, from what is durable and some of what is not.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/base/random.h"
#include "sim/world/true_time.h"

namespace paxos::sim::os {

inline constexpr std::size_t kBlockBytes = 4096;

// A file, a directory or a symbolic link.
struct Inode {
  using Entries = std::map<std::string, std::shared_ptr<Inode>>;
  struct Change {
    std::uint64_t offset = 0;
    std::optional<std::string> bytes{};  // none: the file gets the size `offset`
  };

  bool is_directory = false;
  Entries entries{};
  Entries durable_entries{};
  std::string link_target{};

  std::uint64_t size = 0;
  std::string durable{};
  std::deque<Change> unsynced{};
  std::uint64_t synced_changes = 0;
  // It may be written without a call that is replaced, through a FILE or a mapping. So a sync reads
  // all of it.
  bool has_unseen_writes = false;
  std::vector<Time> written_at{};  // for each block
};

// A name in a directory.
struct Place {
  Inode* directory = nullptr;  // null: it is on no simulated disk
  std::string name{};

  // Null if the name is free.
  [[nodiscard]] std::shared_ptr<Inode> Find() const;
};

// What a power loss does with the writes that were not synced.
enum class Unsynced : std::uint8_t {
  kLost,
  kKept,
  kMixed,  // each file keeps its writes up to some point
  kTorn,   // each sector of 512 bytes is old or new, or has garbage in place of the new bytes
};

class Disk {
 public:
  // Makes `folder`, which is an absolute path.
  Disk(std::string folder, std::uint64_t seed, Duration sync_time);
  [[nodiscard]] const std::string& folder() const { return folder_; }

  // ---- for the replaced calls, in the calling process
  // `directory` and `path` are as in openat.
  [[nodiscard]] Place Locate(int directory, std::string_view path) const;
  // Null unless `fd` is a directory of this disk.
  [[nodiscard]] std::shared_ptr<Inode> DirectoryOf(int fd) const;
  // Before a call that changes a file up to `end`. Returns how far it may write, or minus an errno.
  long BeforeWrite(const Inode& file, std::uint64_t end);
  // Before a call that changes names. Returns 0, or minus an errno.
  int BeforeNaming(std::uint64_t new_bytes);
  // These follow the real call, if that has succeeded.
  void OnWritten(Inode& file, Inode::Change change);
  std::shared_ptr<Inode> OnFileMade(const Place& place);
  void OnDirectoryMade(const Place& place, int directory, const char* path);
  // Each place gets its inode, or loses its name for null, all in one step.
  using Naming = std::vector<std::pair<Place, std::shared_ptr<Inode>>>;
  void OnNamed(Naming names);
  // Waits for as long as the sync takes. Returns 0, or minus an errno. As in Linux, a sync that
  // fails may drop its writes: they can still be read, but no later sync makes them durable.
  int Sync(Inode& inode, int fd);

  // ---- for the director, while no process runs on the machine
  // Returns whether a write was torn.
  bool LosePower(Unsynced unsynced, Random random);
  void Erase();
  // By their paths in the folder.
  [[nodiscard]] std::map<std::string, const Inode*> Files() const;
  // A durable change that no program has made. All must be durable, as it is after LosePower.
  void Overwrite(const std::string& path, std::uint64_t offset, std::string_view bytes);

  // ---- faults
  int hangs = 0;                              // while above 0, no sync ends
  Duration sync_delay{};                      // a sync takes up to so much longer
  std::optional<std::uint64_t> free_bytes{};  // none: plenty
  // Is called before each write, sync and change of names. It may give an errno to fail it with.
  enum class Step : std::uint8_t { kWrite, kSync, kNaming };
  std::function<int(Step)> before_step{};

 private:
  int BeforeStep(Step step);
  void CommitNames(const Inode& directory, std::uint64_t before);
  bool Rebuild(const std::shared_ptr<Inode>& directory, const std::string& path, Unsynced unsynced,
               Random& random);
  void Register(int directory, const char* path, std::shared_ptr<Inode> inode);

  const std::string folder_;
  Random random_;
  const Duration sync_time_;
  std::shared_ptr<Inode> root_;
  std::uint64_t device_ = 0;
  std::map<std::uint64_t, std::shared_ptr<Inode>> directories_;  // by their real inode numbers
  std::vector<std::shared_ptr<Inode>> all_directories_;          // so that a Place stays valid
  std::map<std::uint64_t, Naming> unsynced_names_;               // in their order
  std::uint64_t namings_ = 0;
};

}  // namespace paxos::sim::os
