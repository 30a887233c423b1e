// One call of a Consul client: its steps, its parameters, and the shapes of its answers.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lockservice/doors/consul/session.h"
#include "lockservice/doors/leasing/steps.h"

namespace lockservice::doors::consul {

// How often a blocking query looks for what no event tells: that a session is lost.
inline constexpr std::chrono::milliseconds kLookEvery{500};

// Consul's errors are plain text.
http::HttpResponse Error(int status, std::string text);
http::HttpResponse ErrorOf(const paxos::Status& status);
http::HttpResponse ErrorOf(EditFault fault);
http::HttpResponse InvalidSession(const SessionUuid& uuid);
http::HttpResponse Verdict(bool is_done);
// With the headers that the answer to every query has.
http::HttpResponse WithIndex(http::HttpResponse response, paxos::CommandIndex index);

// The parameters `index` and `wait`.
struct Blocking {
  paxos::CommandIndex index{};
  paxos::Duration wait{};

  // An index that the log has not reached is of another cluster. To wait behind it would hide every
  // change, so such a query is answered at once.
  [[nodiscard]] bool WaitsAt(paxos::CommandIndex now) const {
    return index != paxos::CommandIndex{} && index <= now;
  }
};

// A session that has not been closed or expired. It may be lost.
struct FoundSession {
  SessionUuid uuid{};
  Session session{};
};

// Of the lease that `sight` shows.
std::optional<FoundSession> SessionIn(const leasing::Sight& sight);
// The same, if it has this id.
std::optional<FoundSession> SessionIn(const leasing::Sight& sight, const SessionUuid& uuid);

// The put with which a session acquires a key.
PutKey ClaimedBy(const FoundSession& found, PutKey put);

class Call : public leasing::Steps {
 public:
  explicit Call(http::Exchange& exchange) : Steps(exchange, ErrorOf) {}

  // `what` is a sentence without its full stop. One about what this door does follows it.
  void RefuseUnoffered(std::string_view what) const;
  // Replies with an error if it is no key.
  [[nodiscard]] bool CheckKey(const std::string& key) const;

  [[nodiscard]] std::optional<std::string_view> Parameter(std::string_view name) const {
    return http::Find(exchange().request().query, name);
  }
  // These three reply with an error if they return none. A number that is missing is 0.
  [[nodiscard]] std::optional<std::uint64_t> Number(std::string_view name) const;
  [[nodiscard]] std::optional<Blocking> ReadBlocking() const;
  [[nodiscard]] std::optional<SessionUuid> ReadUuid(std::string_view text) const;

  // From this server's own state, whoever may read it.
  [[nodiscard]] leasing::Sight GlanceAtSession(LeaseId lease) const;
  // Fails if the session is another user's, and the access rules hide its label.
  void LookAtSession(const SessionUuid& uuid, Then<leasing::Sight> then) const;
};

// Each gets the rest of its path.
// ---- sessions.cc
void CreateSession(const Call& call, const std::string& rest);
void RenewSession(const Call& call, const std::string& id);
void DestroySession(const Call& call, const std::string& id);
void ShowSession(const Call& call, const std::string& id);
void ListSessions(const Call& call, const std::string& node);

// ---- reading.cc, writing.cc and txn.cc
void ReadKey(const Call& call, const std::string& key);
void WriteKey(const Call& call, const std::string& key);
void RemoveKey(const Call& call, const std::string& key);
void ServeTxn(const Call& call, const std::string& rest);

// The keys of a destroyed session are guarded until its lease expires, a moment later. So an edit
// that meets a guard is tried once more.
void EditAfterExpiry(const Call& call, const EditKeys& edit, const Call::Then<Edited>& then);

}  // namespace lockservice::doors::consul
