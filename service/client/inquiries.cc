#include "service/client/inquiries.h"

#include <optional>
#include <thread>
#include <utility>

#include "net/node_loop.h"
#include "service/common/shortage.h"

namespace paxos::service {
namespace {

constexpr Duration kBetweenAsking = std::chrono::milliseconds{20};

template <class T>
Result<T> Decoded(const Result<std::string>& answer) {
  return answer ? paxos::detail::DecodeWithReasons<T>(*answer) : answer.error();
}

template <class Outcome, class Ask>
Outcome AskAndWait(const ClientOptions& options, const Ask& ask) try {
  net::Runtime runtime;
  const auto caller = Caller::Make(runtime, options);
  if (!caller) return caller.error();
  Outcome outcome = Status(ErrorCode::kTimeout, "the cluster does not answer");
  runtime.Post([&] {
    ask(**caller, [&](Outcome answer) {
      outcome = std::move(answer);
      runtime.Stop();
    });
  });
  runtime.Run();
  return outcome;
} catch (const std::system_error& error) {
  return service::detail::StatusOfShortage("ask the cluster", error);
}

}  // namespace

void AskLocal(Caller& caller, const LocalInquiry& inquiry, Callback<LocalAnswer> on_end) {
  caller.Ask(inquiry, [on_end = std::move(on_end)](const Result<std::string>& answer) {
    Result<LocalReport> report = Decoded<LocalReport>(answer);
    if (!report) return on_end(report.error());
    on_end(LocalAnswer{std::move(report->answer), report->age});
  });
}

void AskForStatus(Caller& caller, Callback<NodeStatus> on_end) {
  caller.AskForVerdict([on_end = std::move(on_end)](const Result<std::string>& answer) {
    const Result<detail::VerdictReport> told = Decoded<detail::VerdictReport>(answer);
    if (!told) return on_end(told.error());
    if (!told->whole) return on_end(Status(ErrorCode::kDamaged, "the answer has no status"));
    on_end(*told->whole);
  });
}

void AskForMembers(Caller& caller, const MembersInquiry& inquiry, Callback<MembersReport> on_end) {
  caller.Ask(inquiry, [on_end = std::move(on_end)](const Result<std::string>& answer) {
    on_end(Decoded<MembersReport>(answer));
  });
}

Result<NodeId> FindMember(const MembersStatus& members, const std::string& name,
                          MemberRole preferred) {
  std::optional<NodeId> found;
  std::string names;
  for (const MemberStatus& each : members.members) {
    names += (names.empty() ? "" : ", ") + each.member.name;
    if (each.member.name == name && (!found || each.member.role == preferred))
      found = each.member.node;
  }
  if (found) return *found;
  return Status(ErrorCode::kInvalidArgument,
                "no server has the name \"" + name + "\": the cluster has " + names)
      .WithoutEffect();
}

void Achieve(Caller& caller, const Inquiry& goal, const Log& log, Callback<std::string> on_end,
             const std::string& last_step) {
  const auto on_answer = [&caller, goal, log, on_end = std::move(on_end),
                          last_step](const Result<std::string>& bytes) {
    const Result<ChangeAnswer> answer = Decoded<ChangeAnswer>(bytes);
    if (!answer && answer.error().code() != ErrorCode::kTimeout) return on_end(answer.error());
    if (!answer && (last_step.empty() || caller.is_closed())) {
      return on_end(answer.error().WithMessage(answer.error().message() +
                                               ". The change may go on by itself"));
    }
    if (!answer) {
      if (log) log(Severity::kWarning, "asking again, after " + answer.error().message());
      return Achieve(caller, goal, log, on_end, last_step);
    }
    if (answer->state == ChangeState::kDone) return on_end(answer->text);
    if (answer->state == ChangeState::kRefused)
      return on_end(
          Status(ErrorCode::kInvalidArgument, answer->text).WithReason(ReasonOf(*answer)));
    if (log && answer->text != last_step)
      log(Severity::kInfo, net::detail::WithoutControls(answer->text));
    Achieve(caller, goal, log, on_end, answer->text);
  };
  caller.Ask(goal, on_answer, last_step.empty() ? Duration{} : kBetweenAsking);
}

void AchieveFor(Caller& caller, const std::string& name, MemberRole preferred,
                Inquiry (*goal)(NodeId), const Log& log, Callback<std::string> on_end) {
  AskForMembers(caller, {},
                [&caller, name, preferred, goal, log,
                 on_end = std::move(on_end)](const Result<MembersReport>& report) {
                  const auto node =
                      report ? FindMember(report->members, name, preferred) : report.error();
                  if (!node) return on_end(node.error());
                  Achieve(caller, goal(*node), log, on_end);
                });
}

Result<MembersReport> FetchMembers(const ClientOptions& options, const MembersInquiry& inquiry) {
  return AskAndWait<Result<MembersReport>>(
      options, [&](Caller& caller, auto on_end) { AskForMembers(caller, inquiry, on_end); });
}

Result<NodeStatus> detail::FetchOwnStatus(const ClientOptions& options) {
  return AskAndWait<Result<NodeStatus>>(options, [](Caller& caller, auto on_end) {
    caller.KeepToGivenServers();
    AskForStatus(caller, on_end);
  });
}

Status detail::CauseWrites(const ClientOptions& options) {
  return AskAndWait<Status>(options, [](Caller& caller, auto on_end) {
    caller.OpenSession([&caller, on_end](const Result<std::string>& opened) {
      if (!opened) return on_end(opened.error());
      caller.Close([on_end] { on_end(Status::Ok()); });
    });
  });
}

void detail::CompareOutline(Caller& caller, std::uint32_t own, Callback<Outline> on_end) {
  caller.AskForOutline([own, on_end = std::move(on_end)](const Result<std::string>& answer) {
    const Result<Outline> theirs = Decoded<Outline>(answer);
    if (!theirs || own == 0 || theirs->first_state == 0 || theirs->first_state == own)
      return on_end(theirs);
    on_end(Status(
        ErrorCode::kForeign,
        "it has another schema or other settings than this program, so their rows would differ"));
  });
}

Result<detail::Outline> detail::FetchOutline(const ClientOptions& options, std::uint32_t own) {
  return AskAndWait<Result<Outline>>(
      options, [own](Caller& caller, auto on_end) { CompareOutline(caller, own, on_end); });
}

Result<std::string> detail::FetchShapes(const ClientOptions& options) {
  const auto shapes = AskAndWait<Result<std::string>>(
      options, [](Caller& caller, auto on_end) { caller.Ask(Inquiry{ShapesInquiry{}}, on_end); });
  return !shapes && shapes.error().reason() == ErrorReason::kOldServers ? std::string() : shapes;
}

Result<std::string> detail::AwaitGoal(const ClientOptions& options, const Inquiry& goal) {
  std::string step;
  Instant deadline = net::Now() + options.timeout;
  for (;; std::this_thread::sleep_for(5 * kBetweenAsking)) {
    const Result<ChangeAnswer> answer =
        AskAndWait<Result<ChangeAnswer>>(options, [&](Caller& caller, auto on_end) {
          if (std::holds_alternative<KeepInquiry>(goal)) caller.KeepToGivenServers();
          caller.Ask(goal, [on_end](const auto& bytes) { on_end(Decoded<ChangeAnswer>(bytes)); });
        });
    if (!answer && answer.error().reason() == ErrorReason::kOldServers)
      return Status(ErrorCode::kForeign, "this takes release 0.7 or later on all servers");
    if (!answer) return answer.error();
    if (answer->state == ChangeState::kDone) return answer->text;
    if (answer->state == ChangeState::kRefused)
      return Status(ErrorCode::kConflict, answer->text).WithReason(ReasonOf(*answer));
    if (std::exchange(step, answer->text) != answer->text) deadline = net::Now() + options.timeout;
    if (net::Now() >= deadline)
      return Status(ErrorCode::kUnavailable, step + ". That may go on by itself");
  }
}

}  // namespace paxos::service
