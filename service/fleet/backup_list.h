// The list beside the backups of a fleet: which instance each file is of, and the fleet's register.
// It is the file `groups.list` of a folder of backups, or FILE.list beside a single one, and is
// sealed as storage/seal.h describes. Backups of release 0.5 have none.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "service/files/register.h"

namespace paxos::service::detail {

inline constexpr std::string_view kBackupSuffix = ".backup";

struct BackupList {
  std::map<std::string, InstanceKey> groups{};  // whose files were written
  Register known{};

  friend bool operator==(const BackupList&, const BackupList&) = default;
  friend PAXOS_SERIALIZE(BackupList, groups, known);
};

// Where the backups are.
struct BackupPlace {
  std::string path{};
  bool is_folder = false;

  [[nodiscard]] std::string FileOf(const std::string& group) const;
  [[nodiscard]] std::string ListPath() const {
    return path + (is_folder ? "/groups.list" : ".list");
  }
};

Result<BackupList> ParseBackupList(std::string_view sealed);
// Empty if there is no such file.
Result<BackupList> ReadBackupList(const BackupPlace& place);
// Adds to the file. Several processes may do so at once.
Status AddToBackupList(const BackupPlace& place, const BackupList& more);

}  // namespace paxos::service::detail
