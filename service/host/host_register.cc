#include "service/host/host_register.h"

#include <utility>

#include "storage/files/file_system.h"
#include "storage/files/replace_file.h"
#include "storage/seal.h"

namespace paxos::service::detail {
namespace {

constexpr const char* kRegisterSeal = "register";

std::shared_ptr<const HostRegister::Version> VersionOfRegister(PackedRegister known) {
  const std::uint64_t digest = DigestOfRegister(known.bytes());
  return std::make_shared<const HostRegister::Version>(
      HostRegister::Version{std::move(known), digest});
}

Result<Register> ReadRegister(const std::string& path) {
  const Result<std::string> sealed = storage::ReadFile(path);
  if (!sealed) return sealed.error();
  if (const auto seal = storage::CheckSeal(kRegisterSeal, *sealed); !seal) return seal.error();
  return Register::Parse(std::string_view(*sealed).substr(storage::kSealBytes));
}

}  // namespace

HostRegister::HostRegister(std::string path, storage::detail::ThreadPool& pool, Log log,
                           std::function<void()> on_change)
    : path_(std::move(path)),
      log_(std::move(log)),
      on_change_(std::move(on_change)),
      current_(VersionOfRegister({})),
      saved_(current_),
      writer_(&pool) {}

Status HostRegister::Load() {
  const Result<Register> stored = ReadRegister(path_);
  if (stored) {
    const paxos::detail::MutexLock lock(mutex_);
    saved_ = current_ = VersionOfRegister(PackedRegister().MergedWith(*stored));
    return Status::Ok();
  }
  const Status& why = stored.error();
  if (why.code() == ErrorCode::kNotFound) return Status::Ok();
  if (why.code() != ErrorCode::kDamaged)
    return why.Annotate("the register cannot be read. If that lasts, remove " + path_);
  log_(Severity::kError, path_ +
                             " is kept as register.damaged, and the other hosts fill it anew. " +
                             "Until then, retired certificates work here: " + why.message());
  return storage::FileSystem::Posix().Rename(path_, path_ + ".damaged");
}

std::shared_ptr<const HostRegister::Version> HostRegister::current() const {
  const paxos::detail::MutexLock lock(mutex_);
  return current_;
}

Status HostRegister::Merge(const Register& news) {
  for (std::shared_ptr<const Version> before = current(); !before->known.Includes(news);
       before = current()) {
    const std::shared_ptr<const Version> after = VersionOfRegister(before->known.MergedWith(news));
    if (after->known.bytes().size() > kRegisterBytesMax)
      return {ErrorCode::kConflict, "the register would be larger than 4 MiB"};
    paxos::detail::MutexLock lock(mutex_);
    if (current_ != before) continue;
    current_ = after;
    lock.unlock();
    Save();
    on_change_();
    break;
  }
  return Status::Ok();
}

void HostRegister::Save(std::function<void(const Status&)> then) {
  writer_.Do([this, then = std::move(then)] {
    const Status written = Write();
    if (then) then(written);
  });
}

void HostRegister::Close() {
  writer_.Join();
  static_cast<void>(Write());
}

Status HostRegister::Write() {
  const std::shared_ptr<const Version> version = current();
  if (version == saved_) return Status::Ok();
  const std::string sealed = storage::SealEncoded(kRegisterSeal, version->known.bytes());
  const Status written = storage::ReplaceFile(path_, sealed).Annotate("the register is not saved");
  if (written.ok()) saved_ = version;
  if (!std::exchange(is_failing_, !written.ok()) && !written.ok())
    log_(Severity::kWarning, written.message());
  return written.ok() ? written : Status(ErrorCode::kUnavailable, written.message());
}

}  // namespace paxos::service::detail
