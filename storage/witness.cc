#include "storage/witness.h"

#include <bit>
#include <chrono>
#include <utility>

#include "paxos/node.h"
#include "storage/files/file_system.h"
#include "storage/files/replace_file.h"
#include "storage/log/mending.h"
#include "storage/seal.h"

namespace paxos::storage {
namespace {

constexpr const char* kWitnessedName = "witnessed";
constexpr std::chrono::seconds kWitnessRetryAfter{10};
constexpr std::chrono::seconds kBetweenWitnessWrites{1};
constexpr std::chrono::seconds kLastWitnessWriteMax{1};

std::string WitnessedPath(const std::string& directory) { return directory + "/" + kWitnessedName; }

// It has a checksum, since a wrong figure would condemn a healthy peer.
Result<Witnessed> TryToReadWitnessed(const std::string& directory) {
  const Result<std::string> sealed = ReadFile(WitnessedPath(directory));
  if (sealed) return Unseal<Witnessed>(kWitnessedName, *sealed).value_or(Witnessed{});
  if (sealed.error().code() != ErrorCode::kIo || detail::IsDamage(sealed.error()))
    return Witnessed{};
  return sealed.error();
}

}  // namespace

Witnessed ReadWitnessed(const std::string& directory) {
  return TryToReadWitnessed(directory).value_or(Witnessed{});
}

Witness::Witness(const std::string& directory, Warn warn, Worker* writer)
    : directory_(directory), warn_(std::move(warn)), writer_(writer) {
  Result<Witnessed> read = TryToReadWitnessed(directory);
  if (read)
    seen_ = *std::move(read);
  else
    failure_ = read.error();
}

Witness::~Witness() {
  if (write_.valid() && write_.wait_for(kLastWitnessWriteMax) != std::future_status::ready) return;
  if (has_news_) BeginWrite();
  if (write_.valid()) write_.wait_for(kLastWitnessWriteMax);
}

void Witness::Follow(Node& node, const std::map<NodeId, std::uint32_t>& serials, Instant now) {
  const Configurations& log = node.replica().configurations();
  for (const NodeId peer : log.everyone().voters()) {
    if (peer == node.replica().options().self || log.WasRemoved(peer)) continue;
    CompareDurable(node, peer);
    const auto serial = serials.find(peer);
    if (serial != serials.end() && seen_.serials.insert(*serial).second)
      has_news_ = is_urgent_ = true;
  }
  // [H1] A node that still names a peer counts on it to heal.
  const auto is_removed = [&](const auto& each) { return log.WasRemoved(each.first); };
  if (std::erase_if(seen_.durable, is_removed) + std::erase_if(seen_.serials, is_removed) > 0)
    has_news_ = is_urgent_ = true;
  if (write_.valid() && write_.wait_for(std::chrono::seconds{0}) == std::future_status::ready)
    EndWrite(write_.get(), now);
  if (!has_news_ || write_.valid() || now < next_write_) return;
  if (!is_urgent_ && now < next_lazy_write_) return;
  next_lazy_write_ = now + kBetweenWitnessWrites;
  BeginWrite();
}

Instant Witness::NextWrite(Instant now) const {
  if (!has_news_) return kNever;
  const Instant soon = now + std::chrono::milliseconds{50};  // the last write may be under way
  return std::max({soon, next_write_, is_urgent_ ? now : next_lazy_write_});
}

// As a leader, the node passes on what it is told here, also to members that come later.
void Witness::CompareDurable(Node& node, NodeId peer) {
  const PersistSeq heard = node.replica().RememberedDurable(peer);
  const auto noted = seen_.durable.find(peer);
  const PersistSeq seen = noted == seen_.durable.end() ? PersistSeq{} : noted->second;
  if (heard < seen) return node.OnWitnessed(peer, seen);
  if (heard == seen) return;
  if (std::bit_width(heard.value()) > std::bit_width(seen.value())) is_urgent_ = true;
  seen_.durable[peer] = heard;
  has_news_ = true;
}

void Witness::BeginWrite() {
  std::string sealed;
  SealTo(kWitnessedName, seen_, &sealed);
  if (put_)
    put_(kWitnessedName, std::move(sealed));
  else
    write_ = detail::BeginToReplaceFile(WitnessedPath(directory_), std::move(sealed), writer_);
  has_news_ = is_urgent_ = false;
}

void Witness::EndWrite(const Status& written, Instant now) {
  if (written.ok()) return;
  warn_("what the disks of the other servers hold is not noted: " + written.ToString());
  has_news_ = true;
  next_write_ = now + kWitnessRetryAfter;
}

}  // namespace paxos::storage
