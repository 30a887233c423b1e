#include "service/files/ancestor.h"

#include "quorate/admin.h"
#include "storage/files/file_system.h"
#include "storage/files/replace_file.h"
#include "storage/seal.h"

namespace paxos::service::detail {
namespace {

constexpr const char* kAncestorFile = "ancestor";

}  // namespace

Status NoteAncestor(const std::string& directory, const SnapshotInfo& backup) {
  std::string sealed;
  const Ancestor ancestor{backup.position.instance.id, ChecksumOf(backup),
                          backup.position.last_index};
  storage::SealTo(kAncestorFile, ancestor, &sealed);
  return storage::ReplaceFile(directory + "/" + kAncestorFile, sealed);
}

std::optional<Ancestor> ReadAncestor(const std::string& directory) {
  const Result<std::string> sealed = storage::ReadFile(directory + "/" + kAncestorFile);
  const Result<Ancestor> found =
      sealed ? storage::Unseal<Ancestor>(kAncestorFile, *sealed) : sealed.error();
  return found ? std::optional(*found) : std::nullopt;
}

}  // namespace paxos::service::detail
