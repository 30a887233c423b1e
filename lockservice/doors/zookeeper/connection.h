// One client of the ZooKeeper door. It takes bytes from a stream and answers on it, in the order
// that ZooKeeper promises [S35]:
//
//  - A request begins when the one before it is answered.
//  - A write or a sync is answered once this server has applied it.
//  - A read is answered once this server has applied all that was done before the read came [R1].
//  - A notification comes before any reply that shows its change, and after the reply that has set
//    its watch.
//  - After a write whose outcome is unknown, the connection is closed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "lockservice/doors/kit/request_steps.h"
#include "lockservice/doors/stream_door.h"
#include "lockservice/doors/zookeeper/session.h"
#include "lockservice/doors/zookeeper/watches.h"
#include "lockservice/doors/zookeeper/writing.h"

namespace lockservice::doors::zookeeper {

class Connection;

// What the connections of a door have in common.
struct Commons {
  DoorContext context;
  Watches watches{context.gateway};
  std::map<LeaseId, Connection*> by_session{};
  // When the sessions end whose clients have left without the right to take. They could fill the
  // table, and closing one is not safe: its client may have resumed it and logged in.
  std::multiset<paxos::Instant> abandoned{};
};

class Connection final : public DoorConnection,
                         private RequestSteps,
                         private SessionEvents,
                         private Watcher {
 public:
  // Of a request, as in ZooKeeper, and of one from a client without any right.
  static constexpr std::size_t kRequestBytesMax = std::size_t{1} << 20;
  static constexpr std::size_t kStrangerBytesMax = std::size_t{4} << 10;
  // With more bytes of whole requests waiting it stops reading, and with more of answers it stops
  // serving.
  static constexpr std::size_t kWaitingBytesMax = std::size_t{16} << 10;
  static constexpr std::size_t kUnsentBytesMax = std::size_t{128} << 10;
  // Of notifications that are held back. With more it is closed.
  static constexpr std::size_t kHeldBytesMax = std::size_t{8} << 20;

  // Of Commons::abandoned. With so many, only clients that may take get and keep sessions.
  static constexpr std::size_t kAbandonedMax = 10'000;

  // Becomes the handler of `stream`. `on_closed` may destroy both.
  Connection(Commons& commons, paxos::net::Stream& stream, std::function<void()> on_closed);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  ~Connection() override;

  void OnBytes(std::string_view bytes) override;
  void OnDrained() override { ServeWaiting(); }
  void OnClosed(const paxos::Status& why) override;
  [[nodiscard]] bool HasRights() const override;
  void SendAway() override { Close("this server is cut off"); }
  void BeginStop() override { is_stopping_ = true; }

 private:
  // ---- from bytes to requests
  void ServeWaiting();
  std::optional<std::string_view> TakeFrame();
  void Greet(Reader in);
  [[nodiscard]] std::string GreetingOf(std::chrono::milliseconds timeout, LeaseId session,
                                       std::string_view password) const;
  [[nodiscard]] bool MayTake() const;
  // No later connection at this server has resumed it.
  [[nodiscard]] bool HasTheSession() const;
  [[nodiscard]] bool HasRoomForStranger();
  [[nodiscard]] bool HasAskedToClose() const;
  void Serve(std::string_view frame);

  // ---- requests
  void ReadOnceCurrent(Op op, std::string_view fields);
  void ReadNow(Op op, std::string_view fields);
  void ServeRead(Op op, Reader in);
  void Write(Op op, Reader& in);
  void OnEdited(const paxos::Result<OperationReply>& reply, paxos::Instant sent);
  void Sync(Reader& in);
  void LogIn(Reader& in);
  [[nodiscard]] bool MayAskForNextLogin() const;
  void CloseSession();
  paxos::Status Admit(std::string_view user, std::string_view token);

  // ---- replies
  void Reply(const Verdict& verdict);
  void Flush();
  void CountBytes() { bytes_.Count(caller_, waiting_.size() + held_.size()); }
  void Close(const std::string& why);
  void CloseAfter(std::string_view last_bytes, const std::string& why);
  void Warn(const std::string& what) const;
  [[nodiscard]] paxos::Instant Now() const { return commons_.context.platform.Now(); }

  // ---- RequestSteps
  [[nodiscard]] const Caller& caller() const override { return caller_; }
  [[nodiscard]] const DoorContext& context() const override { return commons_.context; }
  [[nodiscard]] bool has_effect() const override { return false; }  // a request is one edit
  void Refuse(const paxos::Status& why) override;
  void OnStepEnded() override { ServeWaiting(); }

  // ---- SessionEvents and Watcher
  void OnSessionConfirmed() override;
  void OnSessionLost(const paxos::Status& why) override;
  [[nodiscard]] bool MayKeepSession() override;
  void Notify(EventType type, std::string_view name) override;
  void OnChangesMissed(Revision seen) override;

  Commons& commons_;
  Gateway& gateway_;
  paxos::net::Stream& stream_;
  std::function<void()> on_closed_;

  std::string waiting_;
  std::size_t served_ = 0;  // of `waiting_`
  std::uint64_t bytes_received_ = 0;
  std::uint64_t bytes_before_catch_up_ = 0;  // received before the last completed catch-up began
  bool is_paused_ = false;
  bool is_stopping_ = false;
  std::string held_;  // frames that leave once the session is vouched for
  StreamBytes bytes_{gateway_.budgets().stream_bytes, stream_};

  Caller caller_;
  std::optional<Session> session_;
  std::chrono::milliseconds greeted_timeout_{};
  bool knows_read_only_ = false;  // its greeting had that flag
  bool is_greeted_ = false;
  bool is_resumed_ = false;
  Watches::Own watches_;

  // ---- of the request that is under way
  bool is_busy_ = false;
  std::int32_t xid_ = 0;
  std::string fields_;  // of its reply
  std::optional<Writing> writing_;
};

}  // namespace lockservice::doors::zookeeper
