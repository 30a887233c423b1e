#include "service/tools/scratch_copy.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "storage/adoption.h"
#include "storage/files/replace_file.h"
#include "storage/log/mending.h"

namespace paxos::service::detail {

using storage::SystemFailure;

namespace {

Status AsOwnFailure(const Status& status) {
  if (status.ok()) return status;
  return {ScratchCopy::kOwnFailure,
          "the scratch folder for reading the log cannot be used: " + status.message() +
              ". Set TMPDIR to a writable folder with free space"};
}

// Unlike std::filesystem::copy, it tells which of the two disks has failed.
Status CopyToScratch(const std::string& from, const std::string& to) {
  constexpr std::size_t kCopiedAtOnce = 1U << 20U;
  Result<storage::FileReader> source = storage::FileReader::Open(from);
  if (!source) return source.error();
  const auto target = storage::FileSystem::Posix().Create(to);
  if (!target) return AsOwnFailure(target.error());
  for (std::uint64_t offset = 0;; offset += kCopiedAtOnce) {
    const Result<std::string_view> piece = source->Read(kCopiedAtOnce);
    if (!piece) return piece.error();
    const Status written = (*target)->WriteAt(offset, *piece);
    if (!written.ok() || piece->size() < kCopiedAtOnce) return AsOwnFailure(written);
  }
}

}  // namespace

ScratchCopy::~ScratchCopy() {
  std::error_code ignored;
  if (!path_.empty()) std::filesystem::remove_all(path_, ignored);  // it follows no link
}

Status ScratchCopy::MakeEmpty() {
  const char* const variable = std::getenv("TMPDIR");
  const std::string parent = variable != nullptr && *variable != '\0' ? variable : "/tmp";
  std::string path = parent + "/quorate-XXXXXX";
  if (mkdtemp(path.data()) == nullptr)
    return AsOwnFailure(SystemFailure("make a folder in", parent, errno));
  path_ = path;
  return Status::Ok();
}

Status ScratchCopy::Make(const std::string& directory) {
  original_ = directory;
  if (Status made = MakeEmpty(); !made.ok()) return made;
  for (const char* name : {"identity", "members", "anchor", "condemned", "doubt", "differs"}) {
    if (Status copied = Copy(name); !copied.ok()) return copied;
  }
  const std::string database = storage::detail::WhereDatabaseIs(directory + "/db");
  if (Status linked = LinkAllIn(database, "db"); !linked.ok()) return linked;
  return LinkAllIn(directory + "/snapshots", "snapshots");
}

Status ScratchCopy::MakeOpenable(const std::string& directory, const storage::Identity& identity,
                                 const storage::Anchor& anchor) {
  skips_damaged_files_ = true;
  if (Status copied = Make(directory); !copied.ok()) return copied;
  unlink((path_ + "/condemned").c_str());
  const Status made = storage::AnchorFile::Create(*this, path_ + "/anchor", anchor);
  return AsOwnFailure(made.ok() ? storage::WriteIdentity(*this, path_, identity) : made);
}

Status ScratchCopy::CopyFolder(const std::string& name) {
  const std::string folder = original_ + "/" + name;
  if (!storage::Exists(folder).value_or(true)) return Status::Ok();
  const auto entries = storage::ListDirectory(folder);
  if (!entries) return entries.error();
  std::error_code error;
  std::filesystem::create_directory(path_ + "/" + name, error);
  if (error) return AsOwnFailure(SystemFailure("make a folder in", path_, error.value()));
  for (const std::string& entry : *entries) {
    const std::filesystem::path inner = std::filesystem::path(name) / entry;
    Status copied = std::filesystem::is_directory(original_ / inner, error)
                        ? CopyFolder(inner)
                        : CopyToScratch(original_ / inner, path_ / inner);
    if (!copied.ok()) return copied;
  }
  return Status::Ok();
}

// What is missing stays so: the opening says what that means.
Status ScratchCopy::Copy(const std::string& name) {
  const auto bytes = storage::ReadFile(original_ + "/" + name);
  if (bytes.has_value()) return AsOwnFailure(storage::ReplaceFile(path_ + "/" + name, *bytes));
  if (skips_damaged_files_ && storage::detail::IsDamage(bytes.error())) return Status::Ok();
  return bytes.error().code() == ErrorCode::kNotFound ? Status::Ok() : bytes.error();
}

Status ScratchCopy::LinkAllIn(const std::string& folder, const std::string& name_in_copy) {
  const auto names = storage::ListDirectory(folder);
  if (!names) return names.error().code() == ErrorCode::kNotFound ? Status::Ok() : names.error();
  const std::filesystem::path links = path_ + "/" + name_in_copy;
  if (Status made = CreateDirectory(links); !made.ok()) return AsOwnFailure(made);
  std::error_code error;
  const std::filesystem::path files = std::filesystem::absolute(folder, error);
  for (const std::string& name : *names) {
    // These are written to, and none of them says anything about the log.
    if (name == "LOCK" || name.starts_with("LOG") || name == "receiving") continue;
    if (!error) std::filesystem::create_symlink(files / name, links / name, error);
  }
  return error ? AsOwnFailure(SystemFailure("make links in", links, error.value())) : Status::Ok();
}

Status ScratchCopy::OfOriginal(const Status& status) const {
  if (status.ok() || path_.empty() || status.code() == kOwnFailure) return status;
  // Nothing is written to the original, so it is never the one that is full or fails a write.
  if (status.reason() == ErrorReason::kDiskFull) return AsOwnFailure(status);
  std::string text = status.message();
  for (const char* call : {"create ", "write ", "sync ", "rename "})
    if (text.find(call + path_) != std::string::npos) return AsOwnFailure(status);
  for (std::size_t at = text.find(path_); at != std::string::npos;
       at = text.find(path_, at + original_.size()))
    text.replace(at, path_.size(), original_);
  return status.WithMessage(text);
}

// LevelDB may use the name of a table that a crash has left, and would write through its link.
ScratchCopy::OpenFile ScratchCopy::Create(const std::string& path) {
  if (unlink(path.c_str()) != 0 && errno != ENOENT) return SystemFailure("remove", path, errno);
  return Posix().Create(path);
}

ScratchCopy::OpenFile ScratchCopy::OpenExisting(const std::string& path) {
  if (std::error_code ignored; std::filesystem::is_symlink(path, ignored))
    return Status(ErrorCode::kNotPermitted, path + " is not to be written to");
  return Posix().OpenExisting(path);
}

Status ScratchCopy::Rename(const std::string& from, const std::string& to) {
  return Posix().Rename(from, to);
}

Status ScratchCopy::Remove(const std::string& path) { return Posix().Remove(path); }

Status ScratchCopy::CreateDirectory(const std::string& path) {
  return Posix().CreateDirectory(path);
}

Status ScratchCopy::SyncDirectory(const std::string& /*path*/) { return Status::Ok(); }

Result<std::uint64_t> ScratchCopy::FreeBytes(const std::string& path) {
  return Posix().FreeBytes(path);
}

}  // namespace paxos::service::detail
