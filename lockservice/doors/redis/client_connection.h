// One client of the Redis door. It takes bytes from a stream and answers on it, and knows nothing
// of sockets.
//
// A command begins when the one before it is answered, so commands take effect in order. A client
// that sends faster than that, or does not read its answers, is held back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "lockservice/doors/gateway.h"
#include "lockservice/doors/redis/request_runner.h"
#include "lockservice/doors/redis/resp_parser.h"
#include "lockservice/doors/redis/resp_writer.h"
#include "lockservice/doors/redis/scripts.h"
#include "lockservice/doors/stream_door.h"

namespace lockservice::doors::redis {

// What the connections of a door have in common.
struct Commons {
  Gateway& gateway;
  std::function<void(const std::string&)> warn{};  // as in DoorContext
  DelRule del_rule = DelRule::kUser;               // as in RedisOptions
  Scripts scripts{};
};

class ClientConnection final : public DoorConnection {
 public:
  // With more bytes of commands waiting it stops reading, and with more of answers it stops
  // serving.
  static constexpr std::size_t kWaitingBytesMax = std::size_t{16} * 1024;
  static constexpr std::size_t kUnsentBytesMax = std::size_t{128} * 1024;

  // Becomes the handler of `stream`. `on_closed` may destroy both.
  ClientConnection(Commons& commons, paxos::net::Stream& stream, std::int64_t id,
                   std::function<void()> on_closed);
  ClientConnection(const ClientConnection&) = delete;
  ClientConnection& operator=(const ClientConnection&) = delete;

  void OnBytes(std::string_view bytes) override;
  void OnDrained() override { ServeWaiting(); }
  void OnClosed(const paxos::Status& why) override;

  [[nodiscard]] bool HasRights() const override;
  void SendAway() override;

 private:
  // ---- from bytes to commands, and commands about locks
  void ServeWaiting();
  void Serve(std::string_view& input);
  void PauseOrResume();
  void Execute(Words words);
  void Start(paxos::Result<LockRequest> request);
  void OnOutcome(const LockRequest& request, const LockOutcome& outcome);
  void CloseIfCutOff();
  void Close(const std::string& why);
  void WarnOfRefusal(const std::string& why) const;
  RespWriter Out();
  void Refuse(const paxos::Status& why);

  // ---- other commands
  bool ExecuteOther(Words words);
  void Eval(Words words);
  void EvalSha(Words words);
  void ScriptCommand(Words words);
  const Script* Load(const std::string& sha1, std::string_view text);
  void Hello(Words words);
  void Auth(Words words);
  paxos::Status Admit(std::string_view user, std::string_view token);
  void ClientCommand(Words words);
  void NameCaller();
  void Select(Words words);
  void Ping(Words words);
  void Info(Words words);
  void Role(Words words);
  bool RefuseIfNotReady();
  void DescribeNothing(Words words);
  void ReadOnly(Words words);
  void Quit(Words words);
  void Multi(Words words);
  void RefuseInTransaction(Words words);
  void RefuseHttp(Words words);
  void RefuseSubcommand(Words words);

  Commons& commons_;
  paxos::net::Stream& stream_;
  std::int64_t id_;
  std::function<void()> on_closed_;

  RespParser parser_;
  std::string waiting_;     // bytes that came while a command was under way
  std::size_t served_ = 0;  // of `waiting_`
  std::string unsendable_;  // answers to a stream that is closed
  bool has_spoken_ = false;
  bool is_paused_ = false;
  bool names_no_value_ = false;  // the last command about locks, such as DEL

  std::optional<Caller> caller_;     // none: it is not admitted
  std::string certificate_refusal_;  // empty: it showed none, or a good one
  Resp version_ = Resp::k2;
  std::int64_t database_ = 0;
  std::string name_;
  std::string library_;  // these two are of CLIENT SETINFO
  std::string library_version_;
  bool is_in_transaction_ = false;
  RequestRunner runner_;
};

}  // namespace lockservice::doors::redis
