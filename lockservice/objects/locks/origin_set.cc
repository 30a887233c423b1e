#include "lockservice/objects/locks/origin_set.h"

#include <utility>

namespace lockservice::detail {
namespace {

constexpr std::size_t kFormerOriginsMax = 10'000;

}  // namespace

void OriginSet::Add(paxos::SessionId session, Origin&& origin) {
  const std::size_t bytes = bytes_ + origin.text_bytes();
  if (origin.empty() || bytes > bytes_max_) return;
  const std::size_t before = kept_.size();
  Kept& kept = kept_.try_emplace(kept_.end(), session)->second;
  if (kept_.size() == before) return;
  kept.origin = std::move(origin);
  bytes_ = bytes;
}

void OriginSet::OnSessionEnd(paxos::SessionId session) {
  const auto kept = kept_.find(session);
  if (kept == kept_.end()) return;
  kept->second.has_ended = true;
  if (holds_left_.contains(session)) return;
  bytes_ -= kept->second.origin.text_bytes();
  former_.insert(former_.end(), kept_.extract(kept));
  former_order_.push_back(session);
  if (former_order_.size() <= kFormerOriginsMax) return;
  former_.erase(former_order_.front());
  former_order_.pop_front();
}

void OriginSet::CountOut(paxos::SessionId session) {
  if (--holds_left_.at(session) == 0) holds_left_.erase(session);
}

void OriginSet::ForgetIfUnused(paxos::SessionId session) {
  const auto kept = kept_.find(session);
  if (kept != kept_.end() && kept->second.has_ended) OnSessionEnd(session);
}

const Origin& OriginSet::Of(paxos::SessionId session) const {
  static const Origin kUnknown;
  const auto kept = kept_.find(session);
  return kept == kept_.end() ? kUnknown : kept->second.origin;
}

const Origin& OriginSet::Recall(paxos::SessionId session) const {
  const auto former = former_.find(session);
  return former == former_.end() ? Of(session) : former->second.origin;
}

void OriginSet::Save(paxos::BinaryWriter& writer) const {
  writer.Write(kept_.size());
  for (const auto& [session, kept] : kept_) {
    writer.Write(session);
    writer.Write(kept.origin);
    writer.Write(kept.has_ended);
  }
}

const char* OriginSet::Load(paxos::BinaryReader& reader) {
  std::uint64_t count = 0;
  for (reader.Read(count); count > 0 && reader.ok(); --count) {
    paxos::SessionId session;
    Kept kept;
    reader.Read(session);
    reader.Read(kept.origin);
    reader.Read(kept.has_ended);
    if (!kept_.empty() && kept_.rbegin()->first >= session) return "origins out of order";
    if (kept.origin.empty() || !Validate(kept.origin).ok())
      return "an origin that no request leads to";
    if (kept.has_ended && !holds_left_.contains(session)) return "an origin that no hold shows";
    bytes_ += kept.origin.text_bytes();
    kept_.emplace_hint(kept_.end(), session, std::move(kept));
  }
  return nullptr;
}

}  // namespace lockservice::detail
