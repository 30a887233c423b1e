#include "service/files/fork_note.h"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>

#include "storage/files/file_system.h"

namespace paxos::service::detail {
namespace {

std::string ForkNotePath(const std::string& directory) { return directory + "/forked"; }

}  // namespace

std::set<NodeId> ReadForkNote(const std::string& directory) {
  std::istringstream ids(storage::ReadFile(ForkNotePath(directory)).value_or(""));
  std::set<NodeId> nodes;
  for (std::uint64_t id = 0; ids >> id;) nodes.insert(NodeId(id));
  return nodes;
}

ForkNote::ForkNote(std::string directory, storage::Worker* writer)
    : directory_(std::move(directory)), writer_(writer), noted_(ReadForkNote(directory_)) {}

ForkNote::~ForkNote() {
  if (write_.valid()) write_.wait_for(std::chrono::seconds{1});
}

void ForkNote::Follow(const NodeStatus& status) {
  if (write_.valid() && write_.wait_for(Duration{}) != std::future_status::ready) return;
  const bool has_failed = write_.valid() && !write_.get().ok();
  std::set<NodeId> forked = noted_;
  const std::vector<PeerStatus>& peers = status.health.peers;
  std::erase_if(forked, [&](NodeId node) {
    const auto peer = std::ranges::find(peers, node, &PeerStatus::node);
    return paxos::detail::IsAtWork(status.verdict) && (peer == peers.end() || peer->is_connected);
  });
  for (const ComparedMember& member : status.comparison.members)
    if (member.likeness == Likeness::kForked) forked.insert(member.node);
  if (forked == noted_ && !has_failed) return;
  noted_ = std::move(forked);
  std::string ids;
  for (const NodeId node : noted_) ids += std::to_string(node.value()) + "\n";
  write_ = storage::detail::BeginToReplaceFile(ForkNotePath(directory_), std::move(ids), writer_);
}

}  // namespace paxos::service::detail
