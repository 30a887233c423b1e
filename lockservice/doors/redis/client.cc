#include "lockservice/doors/redis/client.h"

#include <utility>

#include "lockservice/access/demands.h"
#include "lockservice/doors/redis/locks/outcome.h"
#include "net/wire/news.h"

namespace lockservice::doors::redis {

Client::Client(Commons& door, paxos::net::Stream& its_stream, std::int64_t its_id,
               std::function<void()> on_answered)
    : commons(door), stream(its_stream), id(its_id), steps(*this, std::move(on_answered)) {
  commons.clients.emplace(id, this);
}

Scope Client::scope() const {
  const auto date = commons.context.platform.TimeOfDay().time_since_epoch();
  return {database, std::chrono::floor<std::chrono::milliseconds>(date)};
}

bool Client::HasRights() const { return caller && gateway().RightsOf(*caller) != Rights{}; }

bool Client::May(Right right, std::string_view prefix) const {
  return caller && IsMet({right, Reach::kPrefix, prefix}, gateway().RightsOf(*caller));
}

RespWriter Client::Out() {
  std::string* queue = stream.BeginSend();
  unsendable_.clear();
  return {queue != nullptr ? *queue : unsendable_, version};
}

void Client::Refuse(const paxos::Status& why) {
  was_overloaded = why.code() == paxos::ErrorCode::kOverloaded;
  WriteFailure(Out(), caller ? &*caller : nullptr, why);
}

void Client::RefuseSubcommand(Words words) {
  Out().Error("ERR unknown subcommand or wrong number of arguments for '" +
              std::string(words[1].substr(0, 128)) + "'");
}

bool Client::IsAdmitted() {
  if (caller) return true;
  if (!certificate_refusal.empty()) WarnOfRefusal(certificate_refusal);
  Refuse({paxos::ErrorCode::kNotPermitted, ""});
  return false;
}

bool Client::IsServed() {
  const paxos::Status ready = gateway().CheckReady();
  if (ready.ok()) return true;
  Refuse(ready);
  CloseIfCutOff();
  return false;
}

std::optional<std::string> Client::NameOf(std::string_view key) {
  paxos::Result<std::string> lock = NameOfKey(key, database);
  if (!Has(lock) || !IsAdmitted()) return std::nullopt;
  return *std::move(lock);
}

void Client::Close(const std::string& why) {
  is_sent_away = true;
  stream.CloseAfterFlush({paxos::ErrorCode::kUnavailable, why});
}

void Client::CloseIfCutOff() {
  if (gateway().is_cut_off() && !is_sent_away) Close("this server is cut off");
}

void Client::WarnOfRefusal(const std::string& why) const {
  commons.context.warn("a Redis client at " + paxos::net::HostOf(stream.remote()) +
                       " did not get in: " + why);
}

}  // namespace lockservice::doors::redis
