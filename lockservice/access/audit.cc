#include "lockservice/access/audit.h"

#include <algorithm>
#include <array>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <ctime>
#include <string_view>
#include <variant>

#include "lockservice/objects/force.h"
#include "net/wire/news.h"

namespace lockservice {
namespace {

constexpr std::size_t kRefusalKindsMax = 100;
constexpr std::size_t kAuditedNamesMax = kClaimsMax;
constexpr std::size_t kAuditedTextBytesMax = kBusyNoteBytesMax;

// "2026-12-25T21:56:42.120Z"
std::string TimeInUtc() {
  const auto now = std::chrono::system_clock::now();
  const std::time_t seconds = std::chrono::system_clock::to_time_t(now);
  const auto since = std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch());
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  std::array<char, 32> text{};
  std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S.", &parts);
  return text.data() + std::to_string(1000 + since.count() % 1000).substr(1) + 'Z';
}

// Names need not be UTF-8, and no terminal may obey them. So every byte that is not printable ASCII
// is written as in a URL, and so is % itself.
boost::json::string AsAuditText(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  boost::json::string text;
  for (const char c : bytes.substr(0, kAuditedTextBytesMax)) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= ' ' && byte <= '~' && c != '%') {
      text.push_back(c);
      continue;
    }
    for (const char each : {'%', kDigits[byte >> 4], kDigits[byte & 15]}) text.push_back(each);
  }
  return text;
}

}  // namespace

std::string AuditLine(const AuditEntry& entry) {
  boost::json::object line;
  line["time"] = TimeInUtc();
  line["user"] = AsAuditText(entry.user);
  line["door"] = entry.door ? Name(*entry.door) : "";
  line["remote"] = AsAuditText(entry.remote);
  line["action"] = entry.action;
  boost::json::array& names = line["names"].emplace_array();
  const std::size_t shown = std::min(entry.names.size(), kAuditedNamesMax);
  for (std::size_t i = 0; i < shown; ++i) names.emplace_back(AsAuditText(entry.names[i]));
  if (shown < entry.names.size()) line["more_names"] = entry.names.size() - shown;
  line["outcome"] = entry.outcome;
  if (!entry.reason.empty()) line["reason"] = AsAuditText(entry.reason);
  if (!entry.why.empty()) line["why"] = AsAuditText(entry.why);
  if (entry.session != paxos::SessionId{}) line["session"] = entry.session.value();
  if (entry.token != Token{}) line["token"] = entry.token.value();
  if (entry.count > 0) line["count"] = entry.count;
  return boost::json::serialize(line);
}

void AuditLog::RecordForce(const detail::Force& force) {
  for (const auto& [name, session, token] : force.ended) {
    Record({.user = force.caller.user,
            .door = force.door,
            .remote = force.caller.address,
            .action = "force",
            .names = {name},
            .outcome = "done",
            .session = session,
            .token = token});
  }
}

void AuditLog::RecordRefusal(AuditEntry entry) {
  entry.outcome = "refused";
  Kind kind{entry.user, entry.door, paxos::net::HostOf(entry.remote), entry.action};
  if (const auto found = unwritten_.find(kind); found != unwritten_.end()) {
    entry.count = found->second.count + 1;
    found->second = std::move(entry);
  } else if (unwritten_.size() >= kRefusalKindsMax) {
    ++unwritten_of_other_kinds_;
  } else {
    unwritten_.emplace(std::move(kind), AuditEntry{});
    entry.count = 1;
    Record(entry);
  }
}

void AuditLog::Summarize() {
  for (const auto& [kind, entry] : std::exchange(unwritten_, {})) {
    if (entry.count > 0) Record(entry);
  }
  if (const std::uint64_t count = std::exchange(unwritten_of_other_kinds_, 0); count > 0)
    Record({.action = "various", .outcome = "refused", .count = count});
}

void AuditedCall::End(const paxos::Result<OperationReply>& reply) {
  if (!reply.has_value()) {
    const bool is_unknown = reply.error().code() == paxos::ErrorCode::kTimeout;
    return End(is_unknown ? "unknown" : "failed", reply.error().message());
  }
  if (const auto* error = std::get_if<LockError>(&*reply)) return End("failed", Name(*error));
  if (const auto* denied = std::get_if<Denied>(&*reply)) return End("failed", Name(denied->why));
  if (std::holds_alternative<Busy>(*reply)) return End("failed", Name(Denial::kBusy));
  if (const auto* granted = std::get_if<Granted>(&*reply)) entry_.token = granted->token;
  if (const auto* taken = std::get_if<Taken>(&*reply)) entry_.token = taken->token;
  if (const auto* committed = std::get_if<Committed>(&*reply); committed && committed->taken)
    entry_.token = committed->taken->token;
  if (const auto* leased = std::get_if<Leased>(&*reply)) {
    const bool has_freed_nothing = leased->lease == LeaseId{} && leased->count == 0;
    if (has_freed_nothing && !has_empty_reply_) return End("failed", Name(LockError::kNotHeld));
    if (leased->lease != LeaseId{}) entry_.session = leased->lease;
    if (leased->taken) entry_.token = leased->taken->token;
  }
  if (const auto* edited = std::get_if<Edited>(&*reply);
      edited != nullptr && edited->fault != EditFault::kNone)
    return End("failed", Name(edited->fault));
  End("done");
}

void AuditedCall::End(const char* outcome, std::string why) {
  if (log_ == nullptr) return;
  entry_.outcome = outcome;
  entry_.why = std::move(why);
  std::exchange(log_, nullptr)->Record(entry_);
}

}  // namespace lockservice
