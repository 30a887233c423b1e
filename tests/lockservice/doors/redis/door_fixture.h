// Two clients of one Redis door, on a gateway that can lag behind and ask for passwords.
#pragma once

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/lockservice/doors/redis/fake_client.h"

namespace lockservice::doors::redis {

inline constexpr const char* kOk = "+OK\r\n";
inline constexpr const char* kNil = "$-1\r\n";
inline constexpr const char* kOne = ":1\r\n";
inline constexpr const char* kZero = ":0\r\n";

// The first word of an error, such as "-ERR".
inline std::string CodeOf(const std::string& answer) { return answer.substr(0, answer.find(' ')); }

// The token "of-ann" is that of the user ann. With `has_rules`, the user "reader" may only read,
// and an anonymous client may do nothing.
class FollowerGateway final : public Gateway {
 public:
  explicit FollowerGateway(TableGateway& table) : table_(table) {}

  paxos::Result<Caller> Admit(const Credentials& shown) override {
    Caller caller{shown.door, shown.remote, shown.certificate ? shown.certificate->user : ""};
    if (shown.token.empty() || ignores_tokens) return caller;
    caller.token_digest = "digest";
    if (!shown.token.starts_with("of-")) return Forbidden();
    caller.user = shown.token.substr(3);
    if (!shown.user.empty() && shown.user != caller.user) return Forbidden();
    return caller;
  }
  paxos::Status Permit(const Caller& caller, Right right, std::string_view prefix) override {
    if (prefix == hidden || (prefix == read_only && right != Right::kRead)) return Forbidden();
    const bool may = !caller.user.empty() && (caller.user != "reader" || right == Right::kRead);
    return may || !has_rules ? paxos::Status::Ok() : Forbidden();
  }
  Rights RightsOf(const Caller& caller) override {
    Rights rights = table_.RightsOf(caller);
    if (has_rules && caller.user == "reader") rights.take.clear();
    return rights;
  }
  Pending Call(const Caller& caller, Operation operation, std::optional<paxos::Duration> wait_max,
               OnReply on_reply) override {
    last_call = operation;
    if (before_call) std::exchange(before_call, {})();
    return table_.Call(caller, std::move(operation), wait_max, std::move(on_reply));
  }
  Pending Read(const Caller& caller, Query query, OnRead on_read) override {
    return table_.Read(caller, std::move(query), std::move(on_read));
  }
  paxos::Result<StaleResult> Peek(const Caller& caller, const Query& query) override {
    const auto* lease = std::get_if<DescribeLease>(&query);
    const std::string name = lease != nullptr ? lease->name : "";
    if (paxos::Status may = Permit(caller, Right::kRead, name); !may.ok()) return may;
    if (stale && lease != nullptr) return StaleResult{{*stale}};
    return table_.Peek(caller, query);
  }
  paxos::Result<KeyPage> PeekKeys(const Caller& caller, const ReadKeys& read) override {
    return table_.PeekKeys(caller, read);
  }
  [[nodiscard]] std::vector<LeaseId> PeekLeases(const Caller& caller) const override {
    return table_.PeekLeases(caller);
  }
  [[nodiscard]] std::vector<NamedHolder> PeekHolders(
      const Caller& caller, const std::string& lock,
      const std::string& note_prefix) const override {
    return table_.PeekHolders(caller, lock, note_prefix);
  }
  [[nodiscard]] Origin RecallOrigin(paxos::SessionId session) const override {
    return table_.RecallOrigin(session);
  }
  [[nodiscard]] KeyFeed feed() const override {
    KeyFeed feed = table_.feed();
    if (stale) feed.applied = {};
    return feed;
  }
  Pending WhenApplied(paxos::CommandIndex index, OnApplied on_applied) override {
    stale.reset();
    return table_.WhenApplied(index, std::move(on_applied));
  }
  Pending Yield(const Caller& caller, Work work, std::function<void()> then) override {
    if (work == Work::kLong) ++long_tasks;
    return table_.Yield(caller, work, std::move(then));
  }
  [[nodiscard]] paxos::Status CheckReady() const override { return table_.CheckReady(); }
  [[nodiscard]] paxos::Instant judged_at() const override { return table_.judged_at(); }
  [[nodiscard]] bool is_cut_off() const override { return table_.is_cut_off(); }

  bool has_rules = false;
  bool ignores_tokens = false;          // as a server without an access file does
  std::optional<std::string> hidden{};  // a name that nobody has rights to
  std::optional<std::string> read_only{};
  int long_tasks = 0;
  std::optional<LeaseView> stale{};  // what every Peek at a lease shows, until it catches up
  Operation last_call{};
  std::function<void()> before_call{};  // once

 private:
  static paxos::Status Forbidden() { return {paxos::ErrorCode::kNotPermitted, "no"}; }
  void Forget(std::uint64_t /*id*/) override {}

  TableGateway& table_;
};

class DoorFixture : public testing::Test {
 protected:
  [[nodiscard]] LeaseView ViewOf(const std::string& name) const {
    return std::get<LeaseView>(table_.table.Answer(DescribeLease{name}));
  }
  [[nodiscard]] bool IsFree(const std::string& name) const { return ViewOf(name).is_free; }

  void Advance(paxos::Duration by) {
    platform_.Advance(by);
    table_.Advance(by);
  }

  ManualPlatform platform_;
  TableGateway table_;
  FollowerGateway gateway_{table_};
  std::vector<std::string> warnings_;
  Commons commons_{
      {platform_, gateway_, table_, [this](const std::string& line) { warnings_.push_back(line); }},
      {}};
  FakeClient ann_{commons_, table_};
  FakeClient bob_{commons_, table_};
};

}  // namespace lockservice::doors::redis
