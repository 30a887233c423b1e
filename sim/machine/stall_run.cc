#include "sim/machine/stall_run.h"

#include <array>
#include <map>
#include <utility>
#include <vector>

#include "paxos/check.h"
#include "paxos/core/reasons.h"
#include "sim/judges/violation.h"
#include "sim/machine/folders.h"
#include "sim/machine/server.h"
#include "sim/world/small_world.h"

namespace paxos::sim::detail {
namespace {

// Only a stream tells both ends the levels of the process that runs at the other.
Swarm OverStreams(Swarm swarm) {
  swarm.network.style = LinkStyle::kStreams;
  return WithoutOtherFaults(swarm);
}

// Each request has a connection of its own, which names it.
class StallRun final : private SmallWorld {
 public:
  StallRun(const Swarm& swarm, const MachineTest<>& test, std::string call)
      : SmallWorld(OverStreams(swarm)), test_(test), call_(std::move(call)) {}

  void Run() {
    AwaitMigrations();
    std::array scenes{&StallRun::HoldUpFollowers,    &StallRun::OverworkFollowers,
                      &StallRun::StallLeader,        &StallRun::RenewAfterTick,
                      &StallRun::OutlastStallMax,    &StallRun::HoldUpAll,
                      &StallRun::LeaveDuringQuestion};
    for (std::size_t left = scenes.size(); left > 0; --left) {
      std::swap(scenes[left - 1], scenes[random().Below(left)]);
      leader_ = Leader();
      Expect(leader_ != nullptr, "a node leads");
      session_ = Open(seconds{60});
      Expect(Got<CommandResult>(Call()), "a call is taken while no machine lags");
      (this->*scenes[left - 1])();
      Expect(leader_ == Leader(), "the leader stays");
    }
  }

 private:
  static constexpr Duration kStallMax = seconds{3};
  static constexpr Duration kStep = milliseconds{100};
  static constexpr std::size_t kAllRoom = std::size_t{64} << 20;

  void AwaitMigrations() {
    for (Host& each : hosts()) each.Start();
    Pass(seconds{6});
    for (const DiskState* database : databases_)
      Expect(database->MigratedLevel() >= MachineLevel(), "an idle database migrates");
  }

  // With calls, one follower may be overworked, which the quorum does not need.
  void HoldUpFollowers() {
    const bool has_calls = random().Chance(2, 3);
    bool overworks_one = has_calls && random().Chance(1, 2);
    std::vector<SocketId> questions;
    for (Host& each : hosts()) {
      if (&each == leader_) continue;
      const bool is_overworked = std::exchange(overworks_one, false);
      Stall(each, is_overworked ? SliceWork::kBacklog : SliceWork::kQuestions, seconds{4});
      if (!is_overworked) questions.push_back(Ask(each));
    }
    for (int step = 0; step < 45; ++step) {
      if (has_calls)
        Expect(Got<CommandResult>(Call()), "a follower's question causes no push-back");
      else
        Pass(kStep);
      if (step != 30) continue;
      leader_->Do([](Program& program, Instant time) {
        Expect(program.node().HandOver(time).state == ChangeState::kRefused,
               "a follower that is held up is not handed the lead");
      });
    }
    for (const SocketId each : questions)
      Expect(Got<QuestionAnswered>(each) && notices_[each] >= 15, "a follower keeps its asker");
  }

  void OverworkFollowers() {
    for (Host& each : hosts())
      if (&each != leader_) Stall(each, SliceWork::kBacklog, seconds{3});
    for (int step = 0; step < 8; ++step)
      Expect(Got<CommandResult>(Call()), "a short lag causes no push-back");
    Pass(milliseconds{1500});
    Expect(Got<RetryReason>(Call()), "overworked followers cause push-back");
    Expect(IsRenewed(Send(*leader_, KeepAlive{session_})), "keep-alives pass the push-back");
    Pass(seconds{2});
  }

  void StallLeader() {
    const SessionId closed = Open(seconds{60});
    Stall(*leader_, SliceWork::kBacklog, kStallMax - 2 * kStep);
    const SocketId slow = Call();
    Send(*leader_, CloseSession{closed});
    const SocketId in_vain = Send(*leader_, KeepAlive{closed});
    for (int round = 0; round < 2; ++round) {
      const SocketId renewal = Send(*leader_, KeepAlive{session_});
      Pass(4 * kStep);
      Expect(IsRenewed(renewal), "a keep-alive does not wait for the machine");
    }
    const SocketId refused = Call();
    Expect(Got<RetryReason>(refused), "a leader that lags pushes back");
    Pass(seconds{2});
    Expect(notices_[refused] == 1, "a client that is pushed back is told why, once");
    Expect(Got<CommandResult>(slow) && notices_[slow] >= 10, "the leader keeps its caller");
    Expect(Got<CommandResult>(in_vain) && !IsRenewed(in_vain), "a closed session is not renewed");
  }

  // The session's time runs out during one slice, and the next slice has the Tick.
  void RenewAfterTick() {
    const SessionId brief = Open(seconds{2});
    Stall(*leader_, SliceWork::kBacklog, DurationBetween(random(), seconds{1}, kStallMax - kStep));
    const SocketId slow = Call();
    Stall(*leader_, SliceWork::kBacklog, seconds{1});
    for (int step = 0; step < 30 && !answers_.contains(slow); ++step) Pass(kStep);
    const SocketId early = Send(*leader_, KeepAlive{brief});
    Pass(seconds{1});
    const SocketId late = Send(*leader_, KeepAlive{brief});
    Pass(seconds{1});
    Expect(IsRenewed(early) == IsRenewed(late), "a session that is renewed ahead lives");
  }

  void OutlastStallMax() {
    const bool asks = random().Chance(1, 2);
    Stall(*leader_, asks ? SliceWork::kQuestions : SliceWork::kBacklog, kStallMax + seconds{1});
    const SocketId slow = asks ? Ask(*leader_) : Call();
    Pass(kStallMax + 6 * kStep);
    Expect(Leader() != nullptr && Leader() != leader_, "a stalled leader hands over");
    leader_ = Leader();
    Pass(seconds{2});
    Expect(asks ? Got<Refused>(slow) : Got<NotLeader>(slow), "its client learns of that");
  }

  void HoldUpAll() {
    std::vector<SocketId> questions;
    for (Host& each : hosts()) {
      Stall(each, SliceWork::kQuestions, kStallMax + seconds{&each == leader_ ? 1 : 2});
      questions.push_back(Ask(each));
    }
    Pass(kStallMax + seconds{3});
    for (const SocketId each : questions)
      Expect(Got<QuestionAnswered>(each), "without a handover no question is given up");
  }

  void LeaveDuringQuestion() {
    Stall(*leader_, SliceWork::kQuestions, 2 * kStep);
    leader_->OnClosed(Ask(*leader_));
    Pass(2 * kStep);
    Expect(Got<QuestionAnswered>(Ask(*leader_)), "a client that has gone takes no room");
  }

  // ---- the clients

  static void Expect(bool holds, const char* rule) { PAXOS_CHECK("INV-42", holds, Verbatim{rule}); }

  static void Stall(Host& at, SliceWork work, Duration lasts) {
    static_cast<MachineServer*>(at.program())->scheduler().Stall(work, lasts);
  }

  SocketId Send(Host& to, SessionRequestBody body) {
    to.OnBytes(++socket_, Encode(SessionRequest{RequestId{1}, std::move(body)}));
    Pass(kStep);
    return socket_;
  }
  SocketId Ask(Host& at) {
    return Send(at, Question{Encode(service::Inquiry{Question{test_.draw_question(random())}})});
  }
  SocketId Call() {
    return Send(*leader_, SessionCall{.session = session_, .seq = ++seq_, .payload = call_});
  }
  SessionId Open(milliseconds ttl) {
    const SocketId socket = Send(*leader_, OpenSession{{.low = random().Next()}, ttl});
    Expect(Got<CommandResult>(socket), "a session opens while no machine lags");
    return SessionId{std::get<CommandResult>(answers_.at(socket)).index.value()};
  }

  template <class Answer>
  [[nodiscard]] bool Got(SocketId socket) const {
    return answers_.contains(socket) && std::holds_alternative<Answer>(answers_.at(socket));
  }
  [[nodiscard]] bool IsRenewed(SocketId socket) const {
    return Got<CommandResult>(socket) && std::holds_alternative<SessionsRenewed>(
                                             std::get<CommandResult>(answers_.at(socket)).result);
  }

  void OnResponse(SocketId socket, const std::string& bytes) {
    const SessionResponse response = *paxos::detail::DecodeWithReasons<SessionResponse>(bytes);
    if (response.id == RequestId{}) ++notices_[socket];
    if (response.id == RequestId{1})
      Expect(answers_.emplace(socket, response.answer).second, "a request has one answer");
  }

  // ---- Workload

  std::unique_ptr<Program> Start(const Seams& given) override {
    Seams seams = given;
    seams.send = std::bind_front(&StallRun::OnResponse, this);
    std::unique_ptr<ServiceMachine> machine = make_();
    if (const DiskState* database = machine->disk_state()) databases_.push_back(database);
    return std::make_unique<MachineServer>(
        seams,
        SessionServerOptions{.replica = seams.options,
                             .keeper = {.renew_period_max = kStep / 2},
                             .machine_stall_max = kStallMax},
        std::move(machine), drawing_,
        Slicing{.mode = SliceMode::kWorksAtStart, .question_ballast = kAllRoom});
  }
  [[nodiscard]] std::uint32_t MachineLevel() const override { return test_.level; }

  const MachineTest<>& test_;
  const std::string call_;
  const MakeMachine make_ = Opening(test_.make);
  MachineDrawing drawing_{test_};
  std::vector<const DiskState*> databases_;
  Host* leader_ = nullptr;
  SessionId session_;
  std::uint64_t seq_ = 0;
  SocketId socket_;
  std::map<SocketId, SessionAnswer> answers_;
  std::map<SocketId, int> notices_;
};

}  // namespace

void RunWithStalls(const Swarm& swarm, const MachineTest<>& test, const std::string& call) {
  StallRun(swarm, test, call).Run();
}

}  // namespace paxos::sim::detail
