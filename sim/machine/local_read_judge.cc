#include "sim/machine/local_read_judge.h"

#include <variant>

#include "paxos/check.h"
#include "sim/judges/violation.h"

namespace paxos::sim::detail {

void LocalReadJudge::OnRequest(const Asker& asker, const service::LocalInquiry& inquiry) {
  reads_.try_emplace({asker.connection, asker.request}, Read{inquiry, plain_->now()});
}

void LocalReadJudge::OnQuestion(const Asker& asker, const Question& question) {
  reads_.try_emplace({asker.connection, asker.request},
                     Read{{question.payload}, plain_->now(), false});
}

void LocalReadJudge::OnAnswered(const Asker& asker, std::string_view question,
                                const std::string& answer, CommandIndex state) {
  const auto read = reads_.find({asker.connection, asker.request});
  if (read == reads_.end()) return;
  PAXOS_CHECK("R2", read->second.inquiry.question == question,
              Verbatim{"the machine gets another question"}, asker.request);
  read->second.answers[answer] = state;
}

bool LocalReadJudge::OnResponse(const Asker& to, const SessionAnswer& answer) {
  const auto found = reads_.find({to.connection, to.request});
  const auto* answered = std::get_if<QuestionAnswered>(&answer);
  if (found == reads_.end() || answered == nullptr) return false;
  const Read& read = found->second;
  const Result<service::LocalReport> report =
      read.is_local ? Decode<service::LocalReport>(answered->payload)
                    : service::LocalReport{answered->payload, Duration{}};
  PAXOS_CHECK("R2", report && read.answers.contains(report->answer),
              Verbatim{"the machine has not given this answer"}, to.request, answered->payload);
  const std::optional<Duration> age = report->age;
  const std::optional<Duration> bound = read.inquiry.max_age;
  PAXOS_CHECK("R2", !bound || (age && (*age < *bound || *age == Duration{})), age, bound);
  plain_->CheckAge(read.answers.at(report->answer), age, read.came);
  return read.is_local;
}

void LocalReadJudge::OnDisconnect(ConnectionId connection) {
  std::erase_if(reads_, [&](const auto& each) { return each.first.first == connection; });
}

}  // namespace paxos::sim::detail
