// A ZooKeeper session, as one connection has it. It is a lease whose label is the digest of its
// password, and it outlives the connection.
//
// A client trusts its locks for two thirds of the timeout T after the last byte that it has
// received. So the door sends only while the session is vouched for [S35]:
//
//   a renewal is sent ─┬── the door may send ──┬───── the client trusts ──────┬─ padding ─┐
//   and confirmed      0          T/4         T/3                             T           the
//                                  └ at the latest the next, if it has spoken      lease may end
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "lockservice/doors/gateway.h"
#include "lockservice/doors/platform.h"

namespace lockservice::doors::zookeeper {

inline constexpr std::chrono::milliseconds kTimeoutMin{2'000};
inline constexpr std::chrono::milliseconds kTimeoutMax{600'000};
inline constexpr std::size_t kPasswordBytes = 16;

// Its calls must not destroy the session.
class SessionEvents {
 public:
  virtual ~SessionEvents() = default;
  // The session has begun, and this server has applied all that was answered before the client
  // came. It is called again after each renewal.
  virtual void OnSessionConfirmed() = 0;
  // The last call. kNotFound: the session has ended, or never was this client's. After any other
  // code the client may try to resume it.
  virtual void OnSessionLost(const paxos::Status& why) = 0;
  // Asked before each renewal. After a no, the lease runs out unless Session::Look is called.
  [[nodiscard]] virtual bool MayKeepSession() = 0;
};

class Session {
 public:
  // A client logs in after it has got its session. So the door itself acts on the lease, and
  // `caller` only says where that comes from.
  Session(Gateway& gateway, Platform& platform, Caller caller, SessionEvents& events);

  // One of these two comes first. A resume shuts out the edits of the session's former connections.
  void Open(std::chrono::milliseconds timeout);
  void Resume(LeaseId id, std::string password);
  // The client has spoken. If it is silent for a whole timeout, the session is lost.
  void Hear();
  // A session lasts for its whole timeout after each request that is answered. So an answer waits
  // for a renewal that is under way, unless the padding of the one before covers its request.
  void BeginRequest() { asked_ = heard_; }
  [[nodiscard]] bool OutlastsRequest() const;
  // Renews if that is due.
  void Look();
  // The lease is renewed no more. `then` is not called once this object is gone.
  void Close(std::function<void(const paxos::Status&)> then);

  [[nodiscard]] bool IsVouchedFor() const;
  [[nodiscard]] bool is_renewing() const { return stage_ == Stage::kRenewing; }
  [[nodiscard]] bool is_closed() const { return stage_ == Stage::kClosed; }
  // For a resumed session that may not be renewed before its client has logged in: the longest
  // timeout that one frame can promise from what is left of the lease.
  [[nodiscard]] std::chrono::milliseconds TimeoutLeft() const;
  [[nodiscard]] bool HasNodes() const;
  [[nodiscard]] LeaseId id() const { return id_; }
  [[nodiscard]] const std::string& password() const { return password_; }
  [[nodiscard]] std::chrono::milliseconds timeout() const { return timeout_; }
  [[nodiscard]] std::uint32_t resumes() const { return resumes_; }

 private:
  void OnDescribed(LeaseId id, const ReadResult& read, paxos::Instant asked);
  void Call(LeaseAction action);
  void OnLeased(const Leased& leased, paxos::Instant sent);
  void CatchUp();
  void Begin();
  void Lose(const paxos::Status& why);
  [[nodiscard]] std::chrono::milliseconds padding() const;
  [[nodiscard]] paxos::Instant Now() const;

  Gateway& gateway_;
  Platform& platform_;
  Caller keeper_;
  SessionEvents& events_;
  const std::unique_ptr<Alarm> alarm_;
  Pending pending_;

  enum class Stage : std::uint8_t { kBeginning, kLive, kRenewing, kLost, kClosed };
  Stage stage_ = Stage::kBeginning;
  LeaseId id_{};
  std::string password_;
  std::chrono::milliseconds timeout_{};
  std::uint32_t resumes_ = 0;
  std::optional<paxos::Instant> renewed_;  // when the newest confirmed renewal was sent
  paxos::Instant resumed_until_{};         // so long the lease lasts without one
  paxos::Instant heard_{};
  paxos::Instant asked_ = paxos::Instant::min();  // when the latest request had come
  bool wants_renewal_ = false;                    // since the last one was sent
};

}  // namespace lockservice::doors::zookeeper
