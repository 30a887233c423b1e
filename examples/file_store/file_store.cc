#include "file_store.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <system_error>
#include <utility>

#include "paxos/codec/archive.h"
#include "paxos/codec/crc32c.h"

namespace example {

using namespace paxos;

namespace {

struct Header {
  std::uint32_t size = 0;
  std::uint32_t size_checksum = 0;
  std::uint32_t checksum = 0;
};

Status Failure(const std::string& attempt) {
  return {ErrorCode::kIo, attempt + ": " + std::generic_category().message(errno)};
}

Status OpenAndSync(const std::string& path, int flags) {
  const int fd = ::open(path.c_str(), flags | O_CLOEXEC, 0600);
  if (fd < 0) return Failure("open " + path);
  Status status = ::fsync(fd) == 0 ? Status::Ok() : Failure("sync " + path);
  ::close(fd);
  return status;
}

}  // namespace

// ---- starting -----------------------------------------------------------------------------------

Status FileStore::Init(const std::string& directory) {
  if (Status s = OpenAndSync(directory + "/log", O_WRONLY | O_CREAT | O_EXCL); !s.ok()) return s;
  return OpenAndSync(directory, O_RDONLY);  // or a loss of power could take the file's name
}

Result<std::unique_ptr<FileStore>> FileStore::Open(const std::string& directory, Post post) {
  std::unique_ptr<FileStore> store(new FileStore(directory + "/log", std::move(post)));
  if (Status loaded = store->Load(); !loaded.ok()) return loaded;
  return store;
}

FileStore::FileStore(std::string path, Post post)
    : path_(std::move(path)), post_(std::move(post)) {}

FileStore::~FileStore() {
  if (fd_ >= 0) ::close(fd_);
}

Status FileStore::Load() {
  fd_ = ::open(path_.c_str(), O_RDWR | O_APPEND | O_CLOEXEC);
  if (fd_ < 0) return Failure("open " + path_);
  std::string log;
  char part[64 * 1024];
  while (const ::ssize_t count = ::read(fd_, part, sizeof part)) {
    if (count < 0) return Failure("read " + path_);
    log.append(part, static_cast<std::size_t>(count));
  }
  const Result<std::size_t> end = Replay(log);
  if (!end) return end.error();
  if (::ftruncate(fd_, static_cast<::off_t>(*end)) != 0) return Failure("truncate " + path_);
  // The last process may have died before its sync, and the node takes all of this for durable.
  return ::fsync(fd_) == 0 ? Status::Ok() : Failure("sync " + path_);
}

// Returns where the last whole frame ends. One that is cut short was never reported as durable.
// One with a wrong checksum may have been, so the node must not start.
Result<std::size_t> FileStore::Replay(std::string_view log) {
  std::size_t at = 0;
  const auto damaged = [&] {
    return Status(ErrorCode::kDamaged, path_ + " is damaged at byte " + std::to_string(at));
  };
  while (log.size() - at >= sizeof(Header)) {
    Header header;
    std::memcpy(&header, log.data() + at, sizeof header);
    if (header.size_checksum != Crc32c(Encode(header.size))) return damaged();
    const std::string_view bytes = log.substr(at + sizeof header, header.size);
    if (bytes.size() < header.size) break;
    const Result<Frame> frame = Decode<Frame>(bytes);
    if (header.checksum != Crc32c(bytes) || !frame) return damaged();
    Remember(*frame);
    at += sizeof header + bytes.size();
  }
  return at;
}

Status FileStore::Adopt(const Genesis& genesis) {
  const std::string given = ShortText(genesis);
  if (founders_.empty()) return Append({Frame{.seq = state_.persisted, .founders = given}});
  return founders_ == given ? Status::Ok() : RefuseGenesis(founders_, genesis);
}

// ---- reading ------------------------------------------------------------------------------------

Result<DurableState> FileStore::Recover() {
  DurableState state = state_;
  for (const auto& [slot, held] : slots_) {
    state.log_bytes += EncodedSizeBound(*held.entry);
    if (slot > state.chosen_prefix) state.accepted.push_back(held);
  }
  return state;
}

Result<std::vector<ChosenEntry>> FileStore::ReadChosen(Slot first, Slot last,
                                                       std::size_t bytes_max) {
  last = std::min(last, state_.chosen_prefix);
  if (first == Slot{} || first > last)
    return Status(ErrorCode::kNotFound, "slot " + ShortText(first) + " is not chosen here");
  std::vector<ChosenEntry> chosen;
  std::size_t bytes = 0;
  for (Slot slot = first; slot <= last; slot = slot.next()) {
    const SharedEntry& entry = slots_.at(slot).entry;
    bytes += EncodedSizeBound(*entry);
    if (bytes > bytes_max && !chosen.empty()) break;
    chosen.push_back({slot, entry});
  }
  return chosen;
}

// ---- writing ------------------------------------------------------------------------------------

void FileStore::Write(std::vector<Record> batch, PersistSeq seq) {
  if (has_failed_) return;
  waiting_.push_back({.seq = seq, .records = std::move(batch)});
  if (waiting_.size() > 1) return;  // they share one sync
  post_([weak = std::weak_ptr(self_)] {
    if (const auto self = weak.lock()) (*self)->WriteWaiting();
  });
}

void FileStore::WriteWaiting() {
  const Status written = Append(std::exchange(waiting_, {}));
  has_failed_ = !written.ok();
  if (has_failed_) return events_->OnWriteFailed(written);
  events_->OnDurable(state_.persisted);
}

Status FileStore::Append(const std::vector<Frame>& frames) {
  std::string out;
  for (const Frame& frame : frames) {
    const std::string bytes = Encode(frame);
    const auto size = static_cast<std::uint32_t>(bytes.size());
    const Header header{size, Crc32c(Encode(size)), Crc32c(bytes)};
    out.append(reinterpret_cast<const char*>(&header), sizeof header).append(bytes);
  }
  for (std::string_view rest = out; !rest.empty();) {
    const ::ssize_t count = ::write(fd_, rest.data(), rest.size());
    if (count < 0) return Failure("write " + path_);
    rest.remove_prefix(static_cast<std::size_t>(count));
  }
  if (::fdatasync(fd_) != 0) return Failure("sync " + path_);
  for (const Frame& frame : frames) Remember(frame);
  return Status::Ok();
}

void FileStore::Remember(const Frame& frame) {
  if (!frame.founders.empty()) founders_ = frame.founders;
  state_.persisted = frame.seq;
  for (const Record& record : frame.records) {
    if (const auto* promised = std::get_if<PromisedRecord>(&record)) {
      state_.promised = std::max(state_.promised, promised->ballot);
    } else if (const auto* used = std::get_if<BallotUsedRecord>(&record)) {
      state_.ballot_used = std::max(state_.ballot_used, used->ballot);
    } else if (const auto* accepted = std::get_if<AcceptedRecord>(&record)) {
      state_.promised = std::max(state_.promised, accepted->ballot);  // accepting is promising
      slots_[accepted->slot] = {accepted->slot, accepted->ballot, accepted->entry};
    } else if (const auto* learned = std::get_if<LearnedRecord>(&record)) {
      slots_[learned->slot] = {learned->slot, Ballot{}, learned->entry};
    } else if (const auto* mark = std::get_if<ChosenMarkRecord>(&record)) {
      state_.chosen_prefix = std::max(state_.chosen_prefix, mark->prefix);
    }
  }
}

}  // namespace example
