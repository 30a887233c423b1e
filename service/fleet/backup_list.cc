#include "service/fleet/backup_list.h"

#include "service/files/file_claim.h"
#include "service/files/host_directory.h"
#include "storage/files/replace_file.h"
#include "storage/seal.h"

namespace paxos::service::detail {
namespace {

constexpr const char* kBackupListSeal = "groups.list";
// A register, and the names of its groups once more.
constexpr std::size_t kBackupListBytesMax = 3 * kRegisterBytesMax;

}  // namespace

// A lone cluster may have any name.
std::string BackupPlace::FileOf(const std::string& group) const {
  if (!is_folder) return path;
  return path + "/" + (CheckGroupName(group).ok() ? group : "cluster") + std::string(kBackupSuffix);
}

Result<BackupList> ParseBackupList(std::string_view sealed) {
  if (sealed.size() > kBackupListBytesMax)
    return Status(ErrorCode::kDamaged, "it is larger than any list of groups");
  Result<BackupList> list = storage::Unseal<BackupList>(kBackupListSeal, sealed);
  if (!list) return list;
  const Status checked = list->known.Validate();
  return checked.ok() ? list : checked;
}

Result<BackupList> ReadBackupList(const BackupPlace& place) {
  auto file = storage::FileReader::Open(place.ListPath());
  const auto sealed = file ? file->ReadAt(0, kBackupListBytesMax + 1) : file.error();
  if (!sealed && sealed.error().code() == ErrorCode::kNotFound) return BackupList{};
  if (!sealed) return sealed.error();
  Result<BackupList> list = ParseBackupList(*sealed);
  if (list) return list;
  return list.error().Annotate(place.ListPath() +
                               " cannot be read. Move it away to go on without a list");
}

Status AddToBackupList(const BackupPlace& place, const BackupList& more) {
  const std::string lock = place.ListPath() + ".part";
  FileClaim claim;
  if (Status taken = claim.Take(lock, nullptr); !taken.ok()) return taken;
  Result<BackupList> list = ReadBackupList(place);
  std::string sealed;
  if (list) {
    if (!place.is_folder) *list = {};
    // What the fleet no longer knows of a name would come back with a restore, as a twin.
    for (const auto& [group, key] : more.groups) {
      list->groups[group] = key;
      list->known.Forget(group);
    }
    list->known.Merge(more.known);
    storage::SealTo(kBackupListSeal, *list, &sealed);
  }
  Status written = list ? storage::ReplaceFile(place.ListPath(), sealed) : list.error();
  static_cast<void>(storage::FileSystem::Posix().Remove(lock));
  return written;
}

}  // namespace paxos::service::detail
