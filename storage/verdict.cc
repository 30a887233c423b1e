#include "storage/verdict.h"

#include <charconv>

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
  const Status condemned(ErrorCode::kDamaged, words);
  if (std::from_chars(rest.data(), rest.data() + rest.size(), number).ec == std::errc())
    return condemned.WithReason(ErrorReason{number});
  // Releases up to 0.5 have written only the words.
  const bool was_empty = words.find("holds writes up to 0,") != std::string::npos;
  return was_empty ? condemned.WithReason(ErrorReason::kEmptyDisk) : condemned;
}

}  // namespace paxos::storage
