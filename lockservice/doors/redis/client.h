// One client of the Redis door as its commands see it: who it is, and how to answer it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "lockservice/doors/redis/commons.h"
#include "lockservice/doors/redis/locks/own_grants.h"
#include "lockservice/doors/redis/steps.h"
#include "lockservice/doors/redis/wire/resp_writer.h"
#include "lockservice/doors/stream_door.h"

namespace lockservice::doors::redis {

class Client {
 public:
  // `on_answered` is called when the last of a command's steps has ended.
  Client(Commons& door, paxos::net::Stream& its_stream, std::int64_t its_id,
         std::function<void()> on_answered);
  ~Client() { commons.clients.erase(id); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  [[nodiscard]] Gateway& gateway() const { return commons.context.gateway; }
  [[nodiscard]] Scope scope() const;
  // It sends no more.
  [[nodiscard]] bool has_ended() const { return grants.horizon().has_value(); }
  // Asking is no refusal, so it is neither counted nor logged.
  [[nodiscard]] bool May(Right right, std::string_view prefix) const;
  [[nodiscard]] bool HasRights() const;

  // Answers to a stream that is closed go nowhere.
  RespWriter Out();
  // After answers were written or have left. It may close the stream.
  void CountUnread() {
    if (caller) unread_.Count(*caller, 0);
  }
  void Refuse(const paxos::Status& why);
  void RefuseSubcommand(Words words);
  // These four have refused the command if they give false or none.
  bool IsAdmitted();
  bool IsServed();  // as far as the gateway is ready
  template <class T>
  bool Has(const paxos::Result<T>& result) {
    if (!result.has_value()) Refuse(result.error());
    return result.has_value();
  }
  std::optional<std::string> NameOf(std::string_view key);

  // Goes on when the command is first at the holders for which it has entered its `place`.
  template <class Function>
  void InOrder(Function then) {
    if (!place.waits()) return then();
    place.WhenFirst([this, then = std::move(then)] { steps.Yield(Work::kShort, then); });
  }

  void Close(const std::string& why);
  void CloseIfCutOff();
  // The client learns little: TLS gives it an alert, and a command NOAUTH.
  void WarnOfRefusal(const std::string& why) const;

  Commons& commons;
  paxos::net::Stream& stream;
  const std::int64_t id;
  Steps steps;
  HolderOrder::Place place{commons.order};
  HolderOrder::Place turn{commons.writers};

  std::optional<Caller> caller;     // none: it is not admitted
  std::string certificate_refusal;  // empty: it showed none, or a good one
  Resp version = Resp::k2;
  std::int64_t database = 0;
  std::string name;
  std::string library;  // these two are of CLIENT SETINFO
  std::string library_version;
  bool tracks_keys = false;  // CLIENT TRACKING
  OwnGrants grants;

  bool is_sent_away = false;    // the door has closed the connection
  bool was_overloaded = false;  // the last command was refused for that

 private:
  std::string unsendable_;
  StreamBytes unread_{gateway().budgets().stream_bytes, stream};
};

}  // namespace lockservice::doors::redis
