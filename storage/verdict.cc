#include "storage/verdict.h"

#include <charconv>

#include "paxos/reasons.h"

namespace paxos::storage {
namespace {

std::string VerdictPathOf(const std::string& directory) { return directory + "/condemned"; }

}  // namespace

Status WriteVerdict(FileSystem& files, const std::string& directory, const Status& why) {
  const Result<std::unique_ptr<File>> file = files.Create(VerdictPathOf(directory));
  if (!file) return file.error();
  const std::string number = std::to_string(static_cast<int>(why.reason()));
  if (Status s = (*file)->WriteAt(0, why.message() + "\n" + number + "\n"); !s.ok()) return s;
  if (Status s = (*file)->Sync(); !s.ok()) return s;
  return files.SyncDirectory(directory);
}

Status CheckVerdict(const std::string& directory) {
  const Result<std::string> why = ReadFile(VerdictPathOf(directory));
  if (!why) return why.error().code() == ErrorCode::kNotFound ? Status::Ok() : why.error();
  const std::string words = why->substr(0, why->find('\n'));
  const std::string rest = why->substr(std::min(words.size() + 1, why->size()));
  std::uint8_t number = 0;
  std::optional<ErrorReason> stated;
  if (std::from_chars(rest.data(), rest.data() + rest.size(), number).ec == std::errc())
    stated = ErrorReason{number};
  return Status(ErrorCode::kDamaged, words)
      .WithReason(paxos::detail::ReasonOr(stated, paxos::detail::Said::kCondemnation, words));
}

}  // namespace paxos::storage
