#include "storage/files/replace_file.h"

#include <sys/stat.h>

#include <cerrno>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>

#include "paxos/base/threads.h"
#include "storage/files/file_system.h"
#include "storage/worker.h"

namespace paxos::storage {
namespace {

// A draft that was left behind keeps its own mode, so that of its creation would not do.
Status ReplaceByDraft(FileSystem& files, const std::string& path, std::string_view bytes,
                      std::optional<mode_t> mode) {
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
  return ReplaceByDraft(FileSystem::Posix(), path, bytes, std::nullopt);
}

Status ReplaceFile(const std::string& path, std::string_view bytes, mode_t mode) {
  return ReplaceByDraft(FileSystem::Posix(), path, bytes, mode);
}

Status detail::ReplaceFileOn(FileSystem& files, const std::string& path, std::string_view bytes) {
  return ReplaceByDraft(files, path, bytes, std::nullopt);
}

std::future<Status> detail::BeginToReplaceFile(std::string path, std::string bytes,
                                               Worker* worker) {
  const auto done = std::make_shared<std::promise<Status>>();
  std::future<Status> outcome = done->get_future();
  auto write = [done, path = std::move(path), bytes = std::move(bytes)] {
    done->set_value(ReplaceFile(path, bytes));
  };
  try {
    if (worker != nullptr)
      worker->Do(std::move(write));
    else
      paxos::detail::StartThread("q-files", std::move(write)).detach();
  } catch (const std::system_error& error) {
    done->set_value({ErrorCode::kIo, std::string("start a thread: ") + error.what()});
  }
  return outcome;
}

}  // namespace paxos::storage
