#include "storage/files/replace_file.h"

#include <sys/stat.h>

#include <cerrno>
#include <optional>

#include "storage/files/file_system.h"

namespace paxos::storage {
namespace {

// A draft that was left behind keeps its own mode, so that of its creation would not do.
Status ReplaceByDraft(const std::string& path, std::string_view bytes, std::optional<mode_t> mode) {
  FileSystem& files = FileSystem::Posix();
  const std::string draft = path + ".new";
  const auto file = files.Create(draft);
  if (!file) return file.error();
  if (mode && ::chmod(draft.c_str(), *mode) != 0) return SystemFailure("chmod", draft, errno);
  if (Status written = (*file)->WriteAt(0, bytes); !written.ok()) return written;
  if (Status synced = (*file)->Sync(); !synced.ok()) return synced;
  if (Status renamed = files.Rename(draft, path); !renamed.ok()) return renamed;
  return files.SyncDirectory(DirectoryOf(path));
}

}  // namespace

Status ReplaceFile(const std::string& path, std::string_view bytes) {
  return ReplaceByDraft(path, bytes, std::nullopt);
}

Status ReplaceFile(const std::string& path, std::string_view bytes, mode_t mode) {
  return ReplaceByDraft(path, bytes, mode);
}

}  // namespace paxos::storage
