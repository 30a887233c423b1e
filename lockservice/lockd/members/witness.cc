#include "lockservice/lockd/members/witness.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <system_error>
#include <thread>
#include <utility>

#include "lockservice/lockd/directory/notes.h"
#include "paxos/replica.h"
#include "storage/files/file_system.h"
#include "storage/seal.h"

namespace lockservice {
namespace {

constexpr const char* kWitnessedName = "witnessed";
constexpr std::chrono::seconds kWitnessRetryAfter{10};
constexpr std::chrono::seconds kLastWitnessWriteMax{1};

std::string WitnessedPath(const std::string& directory) { return directory + "/" + kWitnessedName; }

}  // namespace

// It has a checksum, since a wrong figure would condemn a healthy peer.
Witnessed ReadWitnessed(const std::string& directory) {
  const std::string sealed = paxos::storage::ReadFile(WitnessedPath(directory)).value_or("");
  return paxos::storage::Unseal<Witnessed>(kWitnessedName, sealed).value_or(Witnessed{});
}

Witness::Witness(const std::string& directory)
    : directory_(directory), seen_(ReadWitnessed(directory)) {}

Witness::~Witness() {
  if (write_.valid()) write_.wait_for(kLastWitnessWriteMax);
}

void Witness::Follow(const paxos::Replica& replica, paxos::Instant now) {
  const paxos::Configurations& log = replica.configurations();
  for (const paxos::NodeId node : log.everyone().voters()) {
    const paxos::PersistSeq heard = replica.RememberedDurable(node);
    if (node == replica.options().self || heard == paxos::PersistSeq{}) continue;
    if (heard.value() / 2 < seen_[node].value()) continue;
    seen_[node] = heard;
    has_news_ = true;
  }
  if (write_.valid() && write_.wait_for(std::chrono::seconds{0}) == std::future_status::ready)
    EndWrite(write_.get(), now);
  if (!has_news_ || write_.valid() || now < next_write_) return;
  std::erase_if(seen_, [&](const auto& each) { return log.WasRemoved(each.first); });
  BeginWrite();
}

void Witness::BeginWrite() {
  std::string sealed;
  paxos::storage::SealTo(kWitnessedName, seen_, &sealed);
  std::packaged_task<paxos::Status()> write(
      [path = WitnessedPath(directory_), sealed] { return WriteNote(path, sealed); });
  std::future<paxos::Status> written = write.get_future();
  try {
    std::thread(std::move(write)).detach();
  } catch (const std::system_error&) {
    return;  // the next turn tries again
  }
  write_ = std::move(written);
  has_news_ = false;
}

void Witness::EndWrite(const paxos::Status& written, paxos::Instant now) {
  if (written.ok()) return;
  spdlog::warn("what the disks of the other servers hold is not noted: {}", written.ToString());
  has_news_ = true;
  next_write_ = now + kWitnessRetryAfter;
}

}  // namespace lockservice
