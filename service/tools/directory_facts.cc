#include "service/tools/directory_facts.h"

#include "service/files/fork_note.h"
#include "storage/files/disk_space.h"
#include "storage/leveldb_storage.h"

namespace paxos::service::detail {

paxos::detail::DirectoryFacts ReadDirectoryFacts(const std::string& directory,
                                                 const storage::StorageOptions& options) {
  const Status room =
      storage::DiskSpace(storage::FileSystem::Posix(), directory, options).CheckStart();
  return {.room = room.reason() == ErrorReason::kDiskFull ? room : Status::Ok(),
          .has_forked = !ReadForkNote(directory).empty(),
          .differs = storage::Exists(storage::detail::DiffersPath(directory)).value_or(false),
          .is_in_doubt = storage::Exists(storage::detail::DoubtPath(directory)).value_or(false)};
}

}  // namespace paxos::service::detail
