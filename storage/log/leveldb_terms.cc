#include "storage/log/leveldb_terms.h"

#include <cerrno>
#include <string>
#include <system_error>

namespace paxos::storage {

leveldb::Status ToLevelDb(const Status& status) {
  switch (status.code()) {
    case ErrorCode::kOk:
      return leveldb::Status::OK();
    case ErrorCode::kNotFound:
      return leveldb::Status::NotFound(status.message());
    case ErrorCode::kDamaged:
      return leveldb::Status::Corruption(status.message());
    default:
      return leveldb::Status::IOError(status.message());
  }
}

Status FromLevelDb(const leveldb::Status& status) {
  if (status.ok()) return Status::Ok();
  const bool is_damage = status.IsCorruption() || status.IsNotFound();
  const Status failure(is_damage ? ErrorCode::kDamaged : ErrorCode::kIo, status.ToString());
  const bool is_full = detail::QuotesErrno(failure, ENOSPC) || detail::QuotesErrno(failure, EDQUOT);
  return is_full ? failure.WithReason(ErrorReason::kDiskFull) : failure;
}

bool detail::QuotesErrno(const Status& failure, int error) {
  return failure.message().find(std::generic_category().message(error)) != std::string::npos;
}

bool detail::QuotesPath(const Status& failure, std::string_view path) {
  return failure.message().find(path) != std::string::npos;
}

leveldb::ReadOptions CarefulReads() {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = false;
  return options;
}

}  // namespace paxos::storage
