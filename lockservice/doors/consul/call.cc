#include "lockservice/doors/consul/call.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace lockservice::doors::consul {
namespace {

constexpr std::chrono::minutes kUsualWait{5};
constexpr std::chrono::minutes kLongestWait{10};

}  // namespace

http::HttpResponse Error(int status, std::string text) {
  return {status, std::move(text), "text/plain; charset=utf-8"};
}

// Consul's own client repeats a query after status 500, and after no other.
http::HttpResponse ErrorOf(const paxos::Status& status) {
  const std::string& why = status.message();
  switch (status.code()) {
    case paxos::ErrorCode::kInvalidArgument:
      return Error(400, why);
    case paxos::ErrorCode::kNotPermitted:
      return Error(403, "Permission denied: " + why);
    case paxos::ErrorCode::kOverloaded:
      return Error(429, why);
    case paxos::ErrorCode::kUnavailable:
      return Error(500, "No cluster leader: " + why);
    default:
      return Error(500, why);
  }
}

http::HttpResponse ErrorOf(EditFault fault) {
  if (fault == EditFault::kWriteLocked) return Error(409, std::string(leasing::kLockedByAnother));
  if (fault == EditFault::kOtherTenant)
    return ErrorOf({paxos::ErrorCode::kNotPermitted, Name(fault)});
  return Error(fault == EditFault::kFull       ? 429
               : fault == EditFault::kTooLarge ? 413
                                               : 409,
               Name(fault));
}

http::HttpResponse InvalidSession(const SessionUuid& uuid) {
  return Error(500, "invalid session \"" + uuid.Text() + "\"");
}

http::HttpResponse Verdict(bool is_done) { return {.body = is_done ? "true" : "false"}; }

http::HttpResponse WithIndex(http::HttpResponse response, paxos::CommandIndex index) {
  response.headers = {{"X-Consul-Index", std::to_string(std::max<std::uint64_t>(index.value(), 1))},
                      {"X-Consul-KnownLeader", "true"},
                      {"X-Consul-LastContact", "0"}};
  return response;
}

std::optional<FoundSession> SessionIn(const leasing::Sight& sight) {
  const std::optional<Session> session = sight.lease ? SessionOf(*sight.lease) : std::nullopt;
  if (!session) return std::nullopt;
  return FoundSession{{session->nonce, sight.lease->id}, *session};
}

std::optional<FoundSession> SessionIn(const leasing::Sight& sight, const SessionUuid& uuid) {
  std::optional<FoundSession> found = SessionIn(sight);
  if (found && found->uuid != uuid) found.reset();
  return found;
}

// The line leaves out keys and ids, so that it is logged once.
void Call::RefuseUnoffered(std::string_view what) const {
  const std::string& path = exchange().request().path;
  exchange().context().warn("a Consul client has asked " + path.substr(0, path.find('/', 4)) +
                            " for what is not offered: " + std::string(what));
  Reply(Error(501, std::string(what) +
                       ". This is Quorate, a lock service: of Consul's calls it has sessions, keys "
                       "and their transactions."));
}

bool Call::CheckKey(const std::string& key) const {
  const paxos::Status valid =
      key.empty() ? paxos::Status(paxos::ErrorCode::kInvalidArgument, "Missing key name")
                  : ValidateName(key);
  if (!valid.ok()) Fail(valid);
  return valid.ok();
}

std::optional<std::uint64_t> Call::Number(std::string_view name) const {
  const std::string_view text = Parameter(name).value_or("");
  if (text.empty()) return 0;
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc{} && end == text.data() + text.size()) return number;
  Reply(Error(400, "Invalid " + std::string(name)));
  return std::nullopt;
}

std::optional<Blocking> Call::ReadBlocking() const {
  if (Parameter("stale") && Parameter("consistent")) {
    Reply(Error(400, "Cannot specify ?stale with ?consistent, conflicting semantics."));
    return std::nullopt;
  }
  const std::optional<std::uint64_t> index = Number("index");
  if (!index) return std::nullopt;
  const std::string_view text = Parameter("wait").value_or("");
  const std::optional<paxos::Duration> wait = ParseGoDuration(text.empty() ? "0" : text);
  if (!wait) {
    Reply(Error(400, "Invalid wait time"));
    return std::nullopt;
  }
  const paxos::Duration asked = *wait == paxos::Duration{} ? kUsualWait : *wait;
  return Blocking{paxos::CommandIndex{*index}, std::min<paxos::Duration>(asked, kLongestWait)};
}

std::optional<SessionUuid> Call::ReadUuid(std::string_view text) const {
  const std::optional<SessionUuid> uuid = SessionUuid::Parse(text);
  if (text.empty()) {
    Reply(Error(400, "Missing session"));
  } else if (!uuid) {
    Reply(Error(500, "failed session lookup: index error: UUID must be 36 characters"));
  }
  return uuid;
}

void Call::LookAtSession(const SessionUuid& uuid, Then<leasing::Sight> then) const {
  LookAt(uuid.lease, [*this, uuid, then = std::move(then)](const leasing::Sight& sight) {
    const bool is_hidden = sight.IsOf(Door::kConsul) && sight.lease->label.empty();
    if (!is_hidden) return then(sight);
    WaitFor(sight.index, [*this, uuid, then, sight] {
      if (!SessionIn(GlanceAtSession(uuid.lease), uuid) || (sight.lease && MayActOn(*sight.lease)))
        then(sight);
    });
  });
}

leasing::Sight Call::GlanceAtSession(LeaseId lease) const {
  const auto peeked =
      gateway().Peek({.door = Door::kConsul, .is_server = true}, DescribeLease{.lease = lease});
  return peeked.has_value() ? leasing::Sight{std::get<LeaseView>(peeked->reply)} : leasing::Sight{};
}

}  // namespace lockservice::doors::consul
