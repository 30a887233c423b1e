#include "storage/files/replace_file.h"

#include "storage/files/file_system.h"

namespace paxos::storage {

Status ReplaceFile(const std::string& path, std::string_view bytes) {
  FileSystem& files = FileSystem::Posix();
  const std::string draft = path + ".new";
  const auto file = files.Create(draft);
  if (!file) return file.error();
  if (Status written = (*file)->WriteAt(0, bytes); !written.ok()) return written;
  if (Status synced = (*file)->Sync(); !synced.ok()) return synced;
  if (Status renamed = files.Rename(draft, path); !renamed.ok()) return renamed;
  return files.SyncDirectory(DirectoryOf(path));
}

}  // namespace paxos::storage
