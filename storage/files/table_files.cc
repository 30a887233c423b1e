#include "storage/files/table_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <limits>
#include <utility>

#include "storage/files/file_system.h"
#include "storage/log/leveldb_terms.h"

namespace paxos::storage::detail {

namespace {

class TableFile final : public leveldb::RandomAccessFile {
 public:
  TableFile(std::string path, leveldb::Cache& descriptors)
      : path_(std::move(path)),
        descriptors_(descriptors),
        key_(std::to_string(descriptors.NewId())) {}
  ~TableFile() override { descriptors_.Erase(key_); }

  // The caller releases it.
  [[nodiscard]] Result<leveldb::Cache::Handle*> Acquire() const {
    if (leveldb::Cache::Handle* const found = descriptors_.Lookup(key_)) return found;
    const int fd = open(path_.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) return SystemFailure("open", path_, errno);
    return descriptors_.Insert(key_, new int(fd), 1,
                               [](const leveldb::Slice& /*key*/, void* value) {
                                 close(*std::unique_ptr<int>(static_cast<int*>(value)));
                               });
  }

  leveldb::Status Read(std::uint64_t offset, std::size_t count, leveldb::Slice* result,
                       char* scratch) const override {
    const Result<leveldb::Cache::Handle*> held = Acquire();
    // LevelDB would take NotFound for a missing key.
    if (!held && held.error().code() == ErrorCode::kNotFound)
      return leveldb::Status::Corruption(held.error().message());
    if (!held) return ToLevelDb(held.error());
    leveldb::Status read =
        ReadFrom(*static_cast<int*>(descriptors_.Value(*held)), offset, count, result, scratch);
    descriptors_.Release(*held);
    return read;
  }

 private:
  leveldb::Status ReadFrom(int fd, std::uint64_t offset, std::size_t count, leveldb::Slice* result,
                           char* scratch) const {
    std::size_t done = 0;
    ssize_t more = 1;
    // A read that stops short of a bad sector names the error only when it goes on.
    while (done < count && more != 0) {
      more = pread(fd, scratch + done, count - done, static_cast<off_t>(offset + done));
      if (more < 0 && errno != EINTR) return ToLevelDb(SystemFailure("read", path_, errno));
      if (more > 0) done += static_cast<std::size_t>(more);
    }
    *result = leveldb::Slice(scratch, done);
    return leveldb::Status::OK();
  }

  const std::string path_;
  leveldb::Cache& descriptors_;
  const std::string key_;
};

}  // namespace

leveldb::Status TableFiles::Open(const std::string& path, leveldb::RandomAccessFile** result) {
  *result = nullptr;
  auto file = std::make_unique<TableFile>(path, *descriptors_);
  const Result<leveldb::Cache::Handle*> held = file->Acquire();
  if (!held) return ToLevelDb(held.error());
  descriptors_->Release(*held);
  *result = file.release();
  return leveldb::Status::OK();
}

// Never destroyed, since a storage may be a global.
TableFiles& TableFiles::Unbounded() {
  static auto* const files = new TableFiles(std::numeric_limits<int>::max());
  return *files;
}

}  // namespace paxos::storage::detail
