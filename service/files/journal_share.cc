#include "service/files/journal_share.h"

#include <filesystem>
#include <utility>

#include "service/files/host_directory.h"
#include "storage/data_directory.h"
#include "storage/journal/replay.h"

namespace paxos::service::detail {

// By its path's words, since the directory may be a link to another disk.
std::string JournalBeside(const std::string& directory) {
  return std::filesystem::path(HostDirectory(directory + "/../..").JournalPath())
      .lexically_normal();
}

Result<std::optional<storage::detail::JournalShare>> ReadJournalShare(
    const std::string& directory) {
  using storage::detail::ShareId;
  const ShareId id{storage::ReadIdentity(directory).value_or(storage::Identity{}).journal_share};
  if (id == ShareId{}) return std::optional<storage::detail::JournalShare>();
  auto content = storage::detail::ReadJournal(JournalBeside(directory));
  if (!content) return content.error();
  if (auto share = content->shares.extract(id)) return std::optional(std::move(share.mapped()));
  return storage::detail::RefusalWithoutJournal().Annotate("data directory " + directory);
}

}  // namespace paxos::service::detail
