// A client of a service on a loop: a SessionClient with its connection, which opens a session when
// a call needs one, and learns the addresses of all servers. Client runs it on a thread of its own.
// A program that has a net::Runtime can run it there.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "net/runtime.h"
#include "net/service/future.h"
#include "paxos/session/ascending_map.h"
#include "paxos/session/client.h"
#include "quorate/options.h"
#include "service/client/call_errors.h"
#include "service/client/instance_guard.h"
#include "service/client/service_connection.h"
#include "service/client/shapes_announcer.h"
#include "service/common/protocol.h"

namespace paxos::service {

class Caller final : private net::TurnHandler {
 public:
  // `runtime` must outlive it. `cluster`: the one to keep to; 0 leaves that to `options`.
  // `near_port`: of a server in this process, which is reached without a socket.
  static Result<std::unique_ptr<Caller>> Make(
      net::Runtime& runtime, const ClientOptions& options, ClusterId cluster = {},
      std::shared_ptr<detail::NearPort> near_port = nullptr);
  ~Caller() override;

  [[nodiscard]] const std::shared_ptr<detail::NearPort>& near_port() const {
    return connection_.near_port();
  }

  // Each `on_end` is called once, at the end of a turn, and may call again.
  void Call(std::string call, Callback<std::string> on_end);
  void Ask(const Inquiry& inquiry, Callback<std::string> on_end, Duration after = {});
  // These can be cancelled, and end by `limit` as client.h says. 0: `on_end` has been called.
  CallId Call(std::string call, Duration limit, Callback<std::string> on_end);
  CallId Ask(const Inquiry& inquiry, Duration limit, Callback<std::string> on_end);
  CallId AskForEvents(const ReadEmitted& read, std::optional<Duration> limit,
                      Callback<std::string> on_end);
  // For the calls and questions of a batch, which share one reading of the clocks. A call without a
  // `limit` is not withdrawn.
  CallId CallAt(Instant now, std::string&& call, std::optional<Duration> limit,
                Callback<std::string>&& on_end);
  CallId AskAt(Instant now, const Inquiry& inquiry, Duration limit, Callback<std::string>&& on_end);
  // [U3] That call or question, which has just been made, is written in these shapes. Those of the
  // program count for local reads and for events. Each is null, or outlives the caller.
  void SetShapes(CallId call, const std::string* shapes);
  void SetShapesOfProgram(const std::string* shapes) { shapes_of_program_ = shapes; }
  CallId AskForVerdict(Callback<std::string> on_end);
  CallId AskForOutline(Callback<std::string> on_end);
  void Cancel(CallId call);

  // Without a call. Only for a caller that has no session.
  void OpenSession(Callback<std::string> on_end);
  // Ends the session, and everything that has no answer yet. `then` is called within a second.
  void Close(std::function<void()> then);
  // It takes up no other addresses from the servers' lists of members.
  void KeepToGivenServers() { learns_servers_ = false; }
  // For ReadRoute. `tell` gets each list of members, and the address at which it was heard.
  using OnMembers = std::function<void(const MembersReport& report, const std::string& endpoint)>;
  void WhenMembersAreTold(OnMembers tell) { on_members_ = std::move(tell); }
  void SetHome(const std::string& address) { calls_.SetHome(home_ = address); }
  // Questions to the machine that are asked before the first list of members wait for that list,
  // since they may belong to a read replica. From OnMembers, PassQuestionsTo gives them to
  // `reader`.
  void HoldFirstQuestions() { holds_questions_ = true; }
  [[nodiscard]] bool has_held_questions() const { return !held_.empty(); }
  void PassQuestionsTo(Caller& reader);
  // It avoids its home while that is of another cluster than the server to which `other` is
  // connected. `other` must outlive it.
  void KeepToClusterOf(const Caller& other) {
    guide_ = &other;
    guard_ = other.guard_;
  }
  // In the callback of a page of events: the cluster whose positions it has; 0: one without an id.
  [[nodiscard]] InstanceId instance() const { return calls_.instance(); }
  // Why the last server was of no use; may be empty.
  [[nodiscard]] const std::string& trouble() const { return errors_.trouble(); }
  [[nodiscard]] bool is_closed() const { return is_closed_; }

 private:
  using Awaited = detail::AwaitedCall;
  using Kind = Awaited::Kind;

  struct Held {
    Inquiry inquiry{};
    Instant deadline{};
  };
  struct Delayed {
    Inquiry inquiry{};
    Callback<std::string> on_end{};
  };

  Caller(net::Runtime& runtime, const ClientOptions& options, const SessionClientOptions& calls);
  static Kind KindOf(const Inquiry& inquiry);
  CallId Send(Instant now, std::string inquiry, Kind kind, Duration limit,
              Callback<std::string>&& on_end);
  void OpenSessionIfNone(Instant now);
  Awaited& Await(CallId call, Callback<std::string>&& on_end, Kind kind, Duration limit);
  void GiveUpBy(CallId call, Awaited& awaited, Instant when);
  void GiveUpWhatIsDue(Instant now, std::vector<EndedCall>& ended);
  void AskWhatIsDue(Instant now);
  [[nodiscard]] Instant RestsUntil() const;
  void LearnServers();
  [[nodiscard]] bool SearchesAllHosts() const {
    return options_.shared != nullptr && near_port() == nullptr && learns_servers_;
  }
  void Deliver(EndedCall& ended);
  void Connect(const paxos::Connect& wish);
  void Disconnect();
  void OnAccepted();
  Status CheckEpoch(std::string_view members_report);
  Status OnInstance(const SessionAnswer& notice);
  void EndAll(Instant now);
  Status OnResponse(std::string_view payload);
  void Lose(const Status& why);

  Instant OnTurn(Instant now) override;
  void OnResume(Instant now) override { calls_.OnResume(now); }

  net::Runtime& runtime_;
  const ClientOptions options_;
  SessionClient calls_;
  paxos::detail::AscendingMap<CallId, Awaited> awaited_;
  std::multimap<Instant, Delayed> delayed_;
  SmallSet<std::pair<Instant, CallId>> give_ups_;
  CallId opening_{};
  std::optional<Instant> answered_at_;  // the answers of a turn share one reading of the clocks
  bool is_closed_ = false;
  bool learns_servers_ = true;
  LinkId link_{};
  std::uint32_t attempts_ = 0;  // since a server has accepted this client
  Instant searches_since_{};    // the first of them
  Instant attempted_at_{};
  std::string endpoint_;
  detail::CallErrors errors_;
  std::string home_;
  const Caller* guide_ = nullptr;
  bool is_instance_owed_ = false;  // by this connection's server
  bool is_accepted_ = false;
  detail::InstanceGuard guard_;
  bool is_link_up_ = false;
  std::string members_report_;        // the newest on this connection
  std::vector<std::string> servers_;  // their addresses, as told last
  std::uint64_t members_version_ = 0;
  OnMembers on_members_;
  bool holds_questions_ = false;
  std::map<CallId, Held> held_;
  std::map<CallId, std::function<void()>> passed_;  // each with what cancels it at the reader
  const std::string* shapes_of_program_ = nullptr;
  detail::ShapesAnnouncer announcer_;
  detail::ServiceConnection connection_;
};

// What a call comes to that is made after Close.
Status ClientIsClosed();

namespace detail {
// kNever for a limit of more than a century.
Instant DeadlineIn(Duration limit);
}  // namespace detail

}  // namespace paxos::service
