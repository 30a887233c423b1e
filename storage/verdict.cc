#include "storage/verdict.h"

namespace paxos::storage {
namespace {

std::string VerdictPathOf(const std::string& directory) { return directory + "/condemned"; }

}  // namespace

Status WriteVerdict(FileSystem& files, const std::string& directory, const Status& why) {
  const Result<std::unique_ptr<File>> file = files.Create(VerdictPathOf(directory));
  if (!file) return file.error();
  if (Status s = (*file)->WriteAt(0, why.message() + "\n"); !s.ok()) return s;
  if (Status s = (*file)->Sync(); !s.ok()) return s;
  return files.SyncDirectory(directory);
}

Status CheckVerdict(const std::string& directory) {
  const Result<std::string> why = ReadFile(VerdictPathOf(directory));
  if (!why) return why.error().code() == ErrorCode::kNotFound ? Status::Ok() : why.error();
  return {ErrorCode::kDamaged, why->substr(0, why->find('\n'))};
}

}  // namespace paxos::storage
