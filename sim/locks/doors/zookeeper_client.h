// A client of the ZooKeeper door that takes locks as Curator does. It is no Dialect, since its
// session lives on one connection, and it waits for notifications. It resumes its session at any
// server, looks for its node after a create whose answer it has missed, restores its watches,
// stalls, and walks away. It trusts its lock for two thirds of the timeout after every byte,
// and for the whole timeout after every request that was answered.
//
// INV-32: its session is said to have ended only if that is so. It sees its own writes, and a write
// on a former connection never follows a read on a later one. A notification comes after the reply
// that has set its watch, and before any reply that shows its change. Zxids never fall.
//
// Among a lock's children, it finds at most one znode that looks like its own. If the lock's path
// contains the session's id, a placeholder's alias may match too, but is listed last.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "lockservice/doors/zookeeper/wire.h"
#include "sim/locks/doors/client.h"

namespace paxos::sim {

class ZooKeeperClient final : public ClientHost {
 public:
  ZooKeeperClient(DoorWires& wires, DoorJudge& judge, ClientId id, const DoorClientOptions& options)
      : ClientHost(wires.cluster(), id), wires_(wires), judge_(judge), options_(options) {}

  // As DoorClient's.
  void WindDown() { is_winding_down_ = true; }
  [[nodiscard]] bool IsDone() const { return is_done_ || !IsUp(); }
  [[nodiscard]] std::uint64_t requests() const { return requests_; }

 private:
  using Code = lockservice::doors::zookeeper::Code;
  using Op = lockservice::doors::zookeeper::Op;
  using Reader = lockservice::doors::zookeeper::Reader;

  // What the recipe does next. After a broken connection it does that again, but for kCreate.
  enum class Step : std::uint8_t {
    kBegin,
    kMakeParent,
    kCreate,
    kList,
    kWatch,
    kWait,
    kAskToken,
    kHold,
    kDelete,
  };
  struct Session {
    lockservice::LeaseId id{};
    std::string password{};
    milliseconds timeout{};
    std::int64_t zxid = 0;
    Time answered{};  // when the last request that was answered was sent
    std::set<std::string> watches{};
    std::map<std::string, std::set<std::string>> watched_children{};  // by their parent
  };
  struct Wire {
    LinkId link{};
    std::optional<SocketId> socket{};
    bool is_greeted = false;
    std::string unread{};
    std::deque<std::pair<Op, Time>> asked{};
    Instant heard{};
    Instant spoke{};
    Time dialed{};
  };

  void OnStart(std::uint64_t seed) override;
  void OnDeath() override;
  void OnTime(Instant now) override;
  void OnWakeUp(Instant /*now*/) override {}
  void OnLinkUp(Instant now, LinkId link) override;
  void OnLinkDown(Instant now, LinkId link) override;
  void OnMessage(const Line& from, const std::string& bytes) override;
  bool CarryOutWishes() override { return false; }
  [[nodiscard]] Instant next_wakeup() const override;

  // ---- the connection and the session
  void Connect(Instant now);
  void Disconnect(Instant now);
  void OnConnectionLost(Instant now);
  void ForgetSession();
  [[nodiscard]] bool IsSessionAlive() const;
  void SendFrame(Instant now, const std::string& frame);
  void Ask(Instant now, Op op, const std::string& fields);
  void OnGreeting(Instant now, Reader in);
  void OnFrame(Instant now, Reader in);
  void Believe(Instant now);

  // ---- the recipe
  void Act(Instant now);
  void BeginAttempt();
  void Create(Instant now, const std::string& path, std::int32_t mode);
  void OnReply(Instant now, Code code, Reader& in);
  void OnChildren(Instant now, Code code, Reader& in);
  void OnToken(Instant now, Reader& in);
  void Then(Instant now, Step step);
  // The names of this session's nodes begin with it.
  [[nodiscard]] std::string Mark() const {
    return (options_.names_nodes_as_curator ? "_c_" : "s") + ShortText(session_.id) + "-";
  }

  DoorWires& wires_;
  DoorJudge& judge_;
  const DoorClientOptions options_;
  Random random_{0};
  Session session_;
  std::optional<Wire> wire_;
  LinkId last_link_{};
  Instant wakeup_ = kNever;  // of the next step, or when it gives up on its request
  Instant stalls_until_ = Instant::min();

  Step step_ = Step::kBegin;
  bool is_asking_ = false;
  bool watches_children_ = false;  // of the listing that it asks for
  DoorAttempt attempt_;
  Time created_{};
  std::string node_;  // its path; empty: it has none, or does not know
  std::string predecessor_;

  std::uint64_t requests_ = 0;
  bool is_winding_down_ = false;
  bool is_done_ = false;
};

}  // namespace paxos::sim
