// What a loss of power would leave of a directory, if the disk kept no more than POSIX promises:
// each file as it was at its last sync, under the names that its directory had at its last sync.
//
// Files are known by their inode, so one that is synced and then renamed keeps its bytes. Since
// they are read back at each sync, it does not matter by which calls they were written.
#pragma once

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace paxos::storage {

// Not safe for several threads; the directory may change meanwhile.
class SyncedFiles {
 public:
  using Path = std::filesystem::path;

  // All that is in `root` counts as synced.
  explicit SyncedFiles(Path root) : root_(std::move(root)), top_(Find(root_)) { SyncAll(root_); }
  ~SyncedFiles() {
    for (const auto& each : inodes_) ::close(each.second.pin);
  }
  SyncedFiles(const SyncedFiles&) = delete;
  SyncedFiles& operator=(const SyncedFiles&) = delete;

  // Of a file or a directory.
  void Sync(const Path& path) {
    Inode* inode = Find(path);
    if (inode == nullptr) return;
    if (inode->is_directory)
      inode->names = List(path);
    else
      inode->bytes = Read(path);
  }

  // What would be lost, and how to keep it: a sentence for each file and each name.
  std::vector<std::string> Unsynced() {
    std::vector<std::string> sentences;
    if (top_ != nullptr) Compare(root_, *top_, &sentences);
    return sentences;
  }

  // Leaves in the directory only what was synced. Nobody may be using it.
  void DropUnsynced() const {
    std::filesystem::remove_all(root_);
    if (top_ != nullptr) Write(root_, *top_);
  }

 private:
  struct Inode;
  using Names = std::map<std::string, Inode*>;
  struct Inode {
    int pin = -1;  // held open, or a later file could get the same number
    bool is_directory = false;
    std::string bytes{};
    Names names{};
  };

  // Null if it is gone, or neither a file nor a directory.
  Inode* Find(const Path& path) {
    const int pin = ::open(path.c_str(), O_PATH | O_CLOEXEC);
    if (pin < 0) {
      const int error = errno;
      EXPECT_EQ(error, ENOENT) << "open " << path << ": " << std::generic_category().message(error);
      return nullptr;
    }
    struct ::stat about = {};
    Inode* inode = nullptr;
    if (::fstat(pin, &about) == 0 && (S_ISREG(about.st_mode) || S_ISDIR(about.st_mode))) {
      const Inode fresh{.pin = pin, .is_directory = S_ISDIR(about.st_mode)};
      inode = &inodes_.try_emplace({about.st_dev, about.st_ino}, fresh).first->second;
    }
    if (inode == nullptr || inode->pin != pin) ::close(pin);
    return inode;
  }

  Names List(const Path& directory) {
    std::optional<Names> names;
    while (!names) names = TryToList(directory);
    return *std::move(names);
  }

  // Nothing if another thread has taken a name away meanwhile: its file may have a new one.
  std::optional<Names> TryToList(const Path& directory) {
    Names names;
    std::error_code gone;
    for (const auto& entry : std::filesystem::directory_iterator(directory, gone)) {
      if (Inode* inode = Find(entry.path()))
        names[entry.path().filename()] = inode;
      else if (!std::filesystem::exists(std::filesystem::symlink_status(entry.path(), gone)))
        return std::nullopt;
    }
    return names;
  }

  static std::string Read(const Path& file) {
    std::ostringstream bytes;
    bytes << std::ifstream(file, std::ios::binary).rdbuf();
    return bytes.str();
  }

  static void Write(const Path& path, const Inode& inode) {
    if (inode.is_directory) {
      std::filesystem::create_directory(path);
      for (const auto& [name, each] : inode.names) Write(path / name, *each);
    } else {
      std::ofstream file(path, std::ios::binary);
      EXPECT_TRUE((file << inode.bytes).flush().good()) << "write " << path;
    }
  }

  void SyncAll(const Path& path) {
    Sync(path);
    if (!std::filesystem::is_directory(path)) return;
    for (const auto& each : List(path)) SyncAll(path / each.first);
  }

  void Compare(const Path& directory, const Inode& synced, std::vector<std::string>* sentences) {
    for (const auto& [name, inode] : List(directory)) {
      const Path path = directory / name;
      const auto known = synced.names.find(name);
      if (known == synced.names.end() || known->second != inode) {
        sentences->push_back(path.string() +
                             " had been created or renamed, and its directory not synced: open " +
                             directory.string() + " and call fsync on it before OnDurable");
      }
      if (inode->is_directory) {
        Compare(path, *inode, sentences);
      } else if (Read(path) != inode->bytes) {
        sentences->push_back(path.string() +
                             " had been written and not synced: call fdatasync before OnDurable");
      }
    }
  }

  std::map<std::pair<::dev_t, ::ino_t>, Inode> inodes_;
  Path root_;
  Inode* top_;
};

}  // namespace paxos::storage
