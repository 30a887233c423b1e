// The protocol between a Service and its clients. An input is a series of messages, each after a
// byte with its length.
#include "quorate/service.h"

#include <cstdlib>
#include <filesystem>

#include "net/service/survey.h"
#include "paxos/core/reasons.h"
#include "paxos/session/client.h"
#include "service/fleet/backup_list.h"
#include "service/fleet/mismatches.h"
#include "service/group/group.h"
#include "service/host/host_protocol.h"
#include "storage/seal.h"
#include "tests/fuzz/target.h"
#include "tests/rig/free_ports.h"

namespace paxos::service::fuzzing {
namespace {

using fuzz::Input;
using fuzz::Seeds;
using paxos::detail::kTieRequest;

constexpr std::chrono::milliseconds kTtl{2000};
// In an input, it stands for a session that was opened just before.
constexpr SessionId kOwnSession{1};

// The call "wait" gets no reply.
struct Echo final : ServiceMachine {
  CallOutcome Apply(const CallContext& /*context*/, std::string_view call) override {
    return call == "wait" ? CallOutcome{} : CallOutcome{std::string(call)};
  }
  [[nodiscard]] std::string Answer(std::string_view asked) const override {
    return std::string(asked);
  }
  [[nodiscard]] std::string Snapshot() const override { return {}; }
  Status Restore(std::string_view /*snapshot*/) override { return Status::Ok(); }
};

// A real server, alone in its cluster, on the fuzzer's thread. All inputs share it, since a start
// takes as long as hundreds of them.
class LoneServer {
 public:
  LoneServer() {
    PAXOS_CHECK("FUZZ", mkdtemp(folder_.data()) != nullptr, folder_);
    ServiceOptions options{.directory = folder_ + "/a", .storage = {.free_bytes_min = 0}};
    options.log = [](Severity /*severity*/, const std::string& /*line*/) {};
    options.forks_for_snapshots = false;
    options.tuning.sessions.ttl_max = kTtl;
    const std::vector<int> ports = rig::FreePorts(2);
    const std::string self =
        "a=127.0.0.1:" + std::to_string(ports[0]) + ",127.0.0.1:" + std::to_string(ports[1]);
    PAXOS_CHECK("FUZZ", Service::Init(options, {"fuzz", "a", {self}}).ok());
    const Log no_failure = [](Severity severity, const std::string& line) {
      PAXOS_CHECK("FUZZ", severity != Severity::kError, line);
    };
    handle_.OnOpening(loop_, machine_, no_failure);
    server_ = *Group::Start(runtime_, detail::LaunchOptions(options), *ReadSetup(options.directory),
                            machine_, handle_);
  }
  ~LoneServer() {
    server_.reset();
    std::filesystem::remove_all(folder_);
  }

  // Whatever a client sends, all responses can be read, and the next client is served.
  void Serve(std::vector<SessionRequest> requests) {
    detail::NearConnection connection(
        runtime_, server_->near_port(),
        {[this] { runtime_.Stop(); }, std::bind_front(&LoneServer::OnResponse, this),
         [](const Status& why) { PAXOS_CHECK("FUZZ", why.ok(), why); }});
    runtime_.Run();
    const SessionId own = Open(connection);
    const auto into_own = [own](auto& body) {
      if constexpr (requires { body.session; })
        if (body.session == kOwnSession) body.session = own;
    };
    for (SessionRequest& request : requests) {
      std::visit(into_own, request.body);
      auto* question = std::get_if<Question>(&request.body);
      if (question == nullptr || request.id != kTieRequest) continue;
      if (auto ties = Decode<paxos::detail::Ties>(question->payload)) {
        std::ranges::for_each(*ties, into_own);
        question->payload = Encode(*ties);
      }
    }
    for (const SessionRequest& request : requests) connection.Send(request.id, request.body);
    Open(connection);  // it follows their commands through the log
  }

 private:
  SessionId Open(detail::NearConnection& connection) {
    for (;;) {
      awaited_ = RequestId(random_.Next());
      connection.Send(awaited_, OpenSession{{0, awaited_.value()}, kTtl});
      runtime_.Run();
      if (const auto* result = std::get_if<CommandResult>(&answer_))
        return std::get<SessionOpened>(result->result).session;
    }
  }
  Status OnResponse(std::string_view bytes) {
    const SessionResponse response = *paxos::detail::DecodeWithReasons<SessionResponse>(bytes);
    if (response.id != awaited_) return Status::Ok();
    answer_ = response.answer;
    runtime_.Stop();
    return Status::Ok();
  }

  std::string folder_ = std::filesystem::temp_directory_path() / "quorate-fuzz-XXXXXX";
  net::detail::Loop loop_{nullptr};  // it is never started
  net::Runtime& runtime_ = loop_.runtime();
  WatchedMachine machine_{std::make_unique<Echo>(), [](Severity, const std::string&) {}};
  detail::GroupHandle handle_;
  std::unique_ptr<Group> server_;
  Random random_{1};
  RequestId awaited_;
  SessionAnswer answer_;
};

// What decodes has the same bytes when it is written, read and written again.
template <class Message>
std::optional<Message> Reread(std::string_view bytes) {
  Result<Message> message = Decode<Message>(bytes);
  if (!message) return std::nullopt;
  PAXOS_CHECK("FUZZ", Encode(*Decode<Message>(Encode(*message))) == Encode(*message));
  return *std::move(message);
}

// A change of the members is only decoded: the server would dial the addresses in it.
void RunRequests(std::string_view bytes) {
  std::vector<SessionRequest> requests;
  for (Input input(bytes); !input.empty();) {
    const auto request = Reread<SessionRequest>(input.Take(input.Byte()));
    if (!request) continue;
    const auto* question = std::get_if<Question>(&request->body);
    const auto inquiry = Reread<Inquiry>(question != nullptr ? question->payload : "");
    if (question != nullptr) Reread<detail::HostRequest>(question->payload);
    if (!inquiry || !std::holds_alternative<MemberChange>(*inquiry)) requests.push_back(*request);
  }
  static LoneServer server;
  if (!requests.empty()) server.Serve(std::move(requests));
}

// Before each response, a byte says what the client's user does. Whatever servers answer, no call
// ends twice.
void RunResponses(std::string_view bytes) {
  SessionClient client({.endpoints = {"a"}}, {});
  Instant now{std::chrono::seconds{1}};
  LinkId link;
  std::set<CallId> ended;
  for (Input input(bytes); !input.empty();) {
    const std::uint8_t step = input.Byte();
    if (step % 8 == 0) client.Open(now, kTtl);
    if (step % 8 == 1) client.Call(now, "do", WhenLate::kGoOn, kTtl);
    if (step % 8 == 2) client.Call(now, "wait", WhenLate::kWithdraw, kTtl / 4);
    if (step % 8 == 3) client.Ask(now, "what");
    if (step % 8 == 4) client.Close(now);
    if (step % 8 == 5) client.OnDisconnected(now, link);
    client.Advance(now += kTtl / 16 * (step / 16));
    if (const auto wish = client.TakeOutput().connect) {
      link = wish->link;
      (step & 8) != 0 ? client.OnConnected(link) : client.OnConnectedWithTies(link);
      client.Advance(now);
    }
    const auto response = Reread<SessionResponse>(input.Take(input.Byte()));
    if (!response) continue;
    client.OnAnswer(now, link, response->id, response->answer);
    for (const EndedCall& call : client.TakeEnded())
      PAXOS_CHECK("FUZZ",
                  call.audience != paxos::Audience::kUser || ended.insert(call.call).second);
    if (const auto* answer = std::get_if<QuestionAnswered>(&response->answer)) {
      Reread<StatusReport>(answer->payload);
      Reread<detail::VerdictReport>(answer->payload);
      Reread<MembersReport>(answer->payload);
      Reread<ChangeAnswer>(answer->payload);
      Reread<LocalReport>(answer->payload);
      Reread<EmittedPage>(answer->payload);
      Reread<detail::Outline>(answer->payload);
      Reread<detail::HostResponse>(answer->payload);
    }
  }
}

// As a host or a backup gives it. Merging it twice must change no more than merging it once.
void RunRegister(std::string_view bytes) {
  std::string sealed;
  if (const auto list = Decode<detail::BackupList>(bytes)) {
    storage::SealTo("groups.list", *list, &sealed);
    PAXOS_CHECK("FUZZ", detail::ParseBackupList(sealed).has_value() == list->known.Validate().ok());
  }
  const Result<detail::Register> told = detail::Register::Parse(bytes);
  if (!told) return;
  PAXOS_CHECK("FUZZ", Encode(*told) == bytes);
  detail::Register known;
  known.Merge(*told);
  PAXOS_CHECK("FUZZ", known.Includes(*told) && known.Validate().ok());
  const Survey survey = detail::SurveyOf({}, known);
  for (const auto& [name, instances] : known.groups())
    PAXOS_CHECK("FUZZ", survey.mismatches.contains(name) == known.Expects(name));
}

Seeds Registers() {
  Seeds seeds;
  for (const std::string file : {"register", "groups.list"})
    seeds.push_back(
        fuzz::ReadTreeFile("tests/storage/released/fleet/" + file).substr(storage::kSealBytes));
  return seeds;
}

std::string WithLength(const std::string& message) {
  return static_cast<char>(message.size()) + message;
}

Seeds Requests() {
  const auto of = [](SessionRequestBody body, RequestId id = RequestId(1)) {
    return WithLength(Encode(SessionRequest{id, std::move(body)}));
  };
  const std::string life = of(SessionCall{kOwnSession, 1, 1, "wait"}) +
                           of(SessionCall{kOwnSession, 2, 2, "do", {1}}) +
                           of(CancelCall{kOwnSession, 3, 1, 1}) + of(KeepAlive{kOwnSession}) +
                           of(CloseSession{kOwnSession});
  const paxos::detail::Ties ties{{kOwnSession, Nonce{1, 2}},
                                 {SessionId(2), std::nullopt, InstanceId(3)}};
  Seeds seeds{life, of(Question{Encode(ties)}, kTieRequest) + life, of(OpenSession{{1, 2}, kTtl})};
  for (const Inquiry& inquiry : std::vector<Inquiry>{
           Question{"what"}, StatusInquiry{}, MembersInquiry{}, MemberChange{AddMember{}},
           HandOverInquiry{NodeId(2)}, LocalInquiry{"what", kTtl},
           ReadEmitted{.name = "a", .wait = kTtl}, OutlineInquiry{}, detail::VerdictInquiry{}})
    seeds.push_back(of(Question{Encode(inquiry)}));
  seeds.push_back(of(Question{Encode(detail::HostRequest{"g", detail::FoundReplica{{"a"}}})}));
  return seeds;
}

Seeds Responses() {
  const auto of = [](char step, std::uint64_t id, SessionAnswer answer) {
    return step + WithLength(Encode(SessionResponse{RequestId(id), std::move(answer)}));
  };
  const std::string opened =
      of(0, 1, CommandResult{SessionOpened{kOwnSession, kTtl}}) +
      of(6, kTieRequest.value(), CommandResult{paxos::detail::InstanceNotice(InstanceId(3))});
  const CallCancelled cancelled{EncodeResult(SessionError::kCancelled)};
  Seeds seeds{opened + of(2, 2, CallWaits{}) + of(0x46, 3, CommandResult{cancelled}),
              opened + of(1, 2, NotLeader{NodeId(2), "b"}) + of(6, 2, Refused{"no"}),
              opened + of(1, 2, RetryReason::kOverloaded) +
                  of(0x16, 2, CommandResult{CallAnswered{"done"}}),
              opened + of(0x66, 2, CommandResult{SessionsRenewed{{kOwnSession}}}) +
                  of(4, 3, CommandResult{SessionClosed{}})};
  MembersReport members;
  members.members.members.emplace_back();
  for (const std::string& payload :
       {Encode(StatusReport{}), Encode(members), Encode(detail::VerdictReport{}),
        Encode(ChangeAnswer{}), Encode(LocalReport{"so", kTtl}),
        Encode(EmittedPage{{EmittedEvent{}}}), Encode(detail::Outline{})})
    seeds.push_back(of(3, 1, QuestionAnswered{payload}));
  return seeds;
}

}  // namespace
}  // namespace paxos::service::fuzzing

std::vector<fuzz::Target> fuzz::ServiceTargets() {
  namespace own = paxos::service::fuzzing;
  return {{"service-requests", own::RunRequests, own::Requests},
          {"service-responses", own::RunResponses, own::Responses},
          {"register", own::RunRegister, own::Registers}};
}
