#include "sim/locks/doors/zookeeper_client.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "lockservice/doors/leasing/padding.h"
#include "paxos/check.h"

namespace paxos::sim {
namespace {

using lockservice::doors::zookeeper::Writer;

constexpr std::int32_t kEphemeralSequential = 3;
constexpr std::int32_t kContainer = 4;

std::string PathAndFlag(const std::string& path, bool watches) {
  std::string fields;
  Writer(fields).Text(path).Bool(watches);
  return fields;
}

}  // namespace

void ZooKeeperClient::OnStart(std::uint64_t seed) {
  random_ = Random(seed);
  Turn([this](Instant now) { wakeup_ = now + Exponential(random_.Next(), options_.think_mean); });
}

void ZooKeeperClient::OnDeath() {
  wire_.reset();
  ForgetSession();
  wakeup_ = kNever;
  stalls_until_ = Instant::min();
}

Instant ZooKeeperClient::next_wakeup() const {
  if (!wire_) return wakeup_;
  const Instant ping = wire_->is_greeted ? wire_->spoke + session_.timeout / 3 : kNever;
  return std::max(stalls_until_,
                  std::min({wakeup_, ping, wire_->heard + session_.timeout * 2 / 3}));
}

void ZooKeeperClient::OnTime(Instant now) {
  if (now < next_wakeup()) return;
  if (!wire_) return Connect(now);
  if (now >= wire_->heard + session_.timeout * 2 / 3) return OnConnectionLost(now);
  if (now < wakeup_) return Ask(now, Op::kPing, "");
  is_asking_ ? Disconnect(now) : Act(now);
}

// ---- the connection and the session ---------------------------------------------------------

void ZooKeeperClient::Connect(Instant now) {
  if (session_.id == lockservice::LeaseId{}) {
    const Duration timeout = LogUniform(random_, seconds{2}, seconds{12});
    session_.timeout = std::chrono::ceil<seconds>(is_winding_down_ ? seconds{6} : timeout);
  }
  wakeup_ = kNever;
  wire_ = Wire{.link = ++last_link_, .heard = now, .dialed = cluster().now()};
  const std::vector<NodeId> nodes = cluster().Present();
  Dial({.link = last_link_, .endpoint = EndpointOf(nodes[random_.Below(nodes.size())])});
}

void ZooKeeperClient::OnLinkUp(Instant now, LinkId /*link*/) {
  wire_->socket = line()->socket;
  wires_.OnDialed(line()->socket, DoorPort::kZooKeeper);
  std::string frame;
  Writer(frame).Int(0).Long(session_.zxid).Int(session_.timeout.count()).Long(session_.id.value());
  Writer(frame).Text(session_.password);
  SendFrame(now, frame);
}

void ZooKeeperClient::OnLinkDown(Instant now, LinkId link) {
  if (wire_ && wire_->link == link) OnConnectionLost(now);
}

void ZooKeeperClient::OnConnectionLost(Instant now) {
  const bool has_floor =
      cluster().invariants().log().levels().machine >= lockservice::kLockTableFloor;
  const bool has_stalled = stalls_until_ + session_.timeout > wire_->heard;
  if (has_floor && wire_->is_greeted && !has_stalled && IsSessionAlive())
    judge_.OnConnectionLost(*this, wire_->dialed);
  // [U1] The level stays if a member has died before its upgrade.
  is_done_ = is_winding_down_ && !has_floor;
  Disconnect(now);
}

void ZooKeeperClient::Disconnect(Instant now) {
  const bool was_greeted = wire_->is_greeted;
  HangUp(wire_->link);
  wire_.reset();
  if (std::exchange(is_asking_, false) && step_ == Step::kCreate) step_ = Step::kList;
  const Duration pause = was_greeted ? milliseconds{10} : milliseconds{300};
  wakeup_ = is_done_ ? kNever : now + Exponential(random_.Next(), pause);
}

// It goes on believing in a lock that it has.
void ZooKeeperClient::ForgetSession() {
  session_ = {};
  step_ = Step::kBegin;
  is_asking_ = false;
}

bool ZooKeeperClient::IsSessionAlive() const {
  const LockSpec& spec = judge_.locks().spec().locks();
  return spec.leases().contains(session_.id) && !spec.IsRevoked(session_.id);
}

void ZooKeeperClient::SendFrame(Instant now, const std::string& frame) {
  std::string bytes;
  Writer(bytes).Text(frame);
  wire_->spoke = now;
  const std::size_t first = random_.Chance(1, 4) ? random_.Between(1, bytes.size() - 1) : 0;
  if (first > 0) cluster().sockets().SendToServer(*wire_->socket, bytes.substr(0, first));
  cluster().sockets().SendToServer(*wire_->socket, bytes.substr(first));
}

// The opcode serves as the xid.
void ZooKeeperClient::Ask(Instant now, Op op, const std::string& fields) {
  ++requests_;
  wire_->asked.emplace_back(op, cluster().now());
  std::string frame;
  Writer(frame).Int(op).Int(op).Raw(fields);
  SendFrame(now, frame);
}

void ZooKeeperClient::OnMessage(const Line& from, const std::string& bytes) {
  Turn([&](Instant now) {
    if (!wire_ || wire_->socket != from.socket) return;
    wire_->heard = now;
    wire_->unread += bytes;
    while (wire_) {
      Reader unread(wire_->unread);
      const std::string frame(unread.Text());
      if (!unread.ok()) return;
      wire_->unread.erase(0, 4 + frame.size());
      wire_->is_greeted ? OnFrame(now, Reader(frame)) : OnGreeting(now, Reader(frame));
      if (wire_ && step_ == Step::kHold) Believe(now);
    }
  });
}

void ZooKeeperClient::OnGreeting(Instant now, Reader in) {
  in.Int();
  const milliseconds timeout{in.Int()};
  if (timeout == Duration{}) {
    PAXOS_CHECK("INV-32", session_.id != lockservice::LeaseId{} && !IsSessionAlive(), session_.id);
    ForgetSession();
    return Disconnect(now);
  }
  PAXOS_CHECK("INV-32", timeout == session_.timeout, timeout, session_.timeout);
  session_.id = lockservice::LeaseId{static_cast<std::uint64_t>(in.Long())};
  session_.password = in.Text();
  wire_->is_greeted = true;
  if (!session_.watches.empty() || !session_.watched_children.empty()) {
    std::string fields;
    Writer(fields).Long(session_.zxid).Int(session_.watches.size());
    for (const std::string& path : session_.watches) Writer(fields).Text(path);
    Writer(fields).Int(0).Int(session_.watched_children.size());
    for (const auto& [path, children] : session_.watched_children) Writer(fields).Text(path);
    Ask(now, Op::kSetWatches, fields);
  }
  Then(now, step_);
}

void ZooKeeperClient::OnFrame(Instant now, Reader in) {
  const std::int32_t xid = in.Int();
  const std::int64_t zxid = in.Long();
  const auto code = static_cast<Code>(in.Int());
  if (xid == lockservice::doors::zookeeper::kNotificationXid) {
    in.Long();  // its type, and the state of the connection
    const std::string path(in.Text());
    PAXOS_CHECK("INV-32", session_.watches.erase(path) + session_.watched_children.erase(path) == 1,
                path);
    if (step_ == Step::kWait && path == predecessor_) Then(now, Step::kList);
    return;
  }
  PAXOS_CHECK("INV-32", !wire_->asked.empty() && wire_->asked.front().first == Op{xid}, xid);
  session_.answered = wire_->asked.front().second;
  wire_->asked.pop_front();
  PAXOS_CHECK("INV-32", zxid >= session_.zxid, zxid, session_.zxid);
  if (Op{xid} == Op::kPing) return;
  session_.zxid = zxid;
  if (Op{xid} == Op::kSetWatches) return;
  is_asking_ = false;

  OnReply(now, code, in);
}

// The time that bytes take on their way is nobody's promise. The padding is for that time, so the
// client counts on it too, less the drift of three clocks.
void ZooKeeperClient::Believe(Instant now) {
  const Duration on_its_way = cluster().now() - wires_.Find(*wire_->socket)->last_write;
  const Duration promised =
      lockservice::doors::leasing::Padded(session_.timeout) - session_.timeout / 3;
  const Instant until = now - on_its_way - on_its_way / 50 + promised * 96 / 100;
  const Duration left = session_.answered + session_.timeout * 98 / 100 - cluster().now();
  judge_.OnBelief(*this, attempt_, std::max({until, now + ClockDrift{}.Shorten(left), now}));
}

// ---- the recipe -----------------------------------------------------------------------------

// A waiter lists its rivals again from time to time, and a holder may stall.
void ZooKeeperClient::Then(Instant now, Step step) {
  step_ = step;
  Duration mean = options_.think_mean / 20;
  if (step == Step::kBegin) mean = options_.think_mean;
  if (step == Step::kWait) mean = seconds{3};
  if (step == Step::kHold) mean = random_.Chance(1, 6) ? session_.timeout / 2 : mean * 4;
  if (step == Step::kHold && !is_winding_down_ && random_.Chance(1, 12))
    stalls_until_ = now + DurationBetween(random_, session_.timeout / 4, 2 * session_.timeout);
  wakeup_ = now + Exponential(random_.Next(), mean);
}

void ZooKeeperClient::BeginAttempt() {
  const std::string name =
      is_winding_down_ ? "/own-" + ShortText(id()) : DoorLockName(random_.Below(options_.names));
  attempt_ = {.names = {name},
              .next_name = name,
              .note = Mark() + std::to_string(++requests_),
              .ttl_max = session_.timeout};
  judge_.OnNewAttempt(attempt_);
  node_.clear();
  step_ = Step::kCreate;
}

void ZooKeeperClient::Create(Instant now, const std::string& path, std::int32_t mode) {
  std::string fields;
  Writer(fields)
      .Text(path)
      .Text(attempt_.note)
      .Int(1)
      .Int(31)
      .Text("world")
      .Text("anyone")
      .Int(mode);
  Ask(now, Op::kCreate, fields);
}

void ZooKeeperClient::Act(Instant now) {
  if (step_ == Step::kBegin) BeginAttempt();
  if (step_ == Step::kWait)
    step_ = is_winding_down_ || random_.Chance(1, 3) ? Step::kDelete : Step::kList;
  if (step_ == Step::kHold) {
    const bool walks_away = !is_winding_down_ && random_.Chance(1, 12);
    if (!walks_away) judge_.OnBelief(*this, attempt_, now);
    is_done_ = attempt_.name().starts_with("/own-");
    const bool closes = is_done_ || random_.Chance(1, 8);
    if (closes && !walks_away) Ask(now, Op::kClose, "");
    if (closes || walks_away) {
      ForgetSession();
      return Disconnect(now);
    }
    step_ = Step::kDelete;
  }
  is_asking_ = true;
  // A create is dangerous if it arrives after its client has looked for the node elsewhere.
  const bool is_impatient = !is_winding_down_ && random_.Chance(1, step_ == Step::kCreate ? 3 : 12);
  wakeup_ = is_impatient ? now + LogUniform(random_, milliseconds{5}, milliseconds{300}) : kNever;
  if (step_ == Step::kMakeParent) return Create(now, attempt_.name(), kContainer);
  if (step_ == Step::kCreate) {
    created_ = cluster().now();
    return Create(now, attempt_.name() + "/" + attempt_.note + "-lock-", kEphemeralSequential);
  }
  if (step_ == Step::kList) {
    watches_children_ = random_.Chance(1, 4);
    return Ask(now, Op::kGetChildren, PathAndFlag(attempt_.name(), watches_children_));
  }
  if (step_ == Step::kWatch) return Ask(now, Op::kGetData, PathAndFlag(predecessor_, true));
  if (step_ == Step::kAskToken) return Ask(now, Op::kExists, PathAndFlag(node_, false));
  std::string fields;
  Writer(fields).Text(node_).Int(-1);
  Ask(now, Op::kDelete, fields);
}

void ZooKeeperClient::OnReply(Instant now, Code code, Reader& in) {
  const bool is_absent = code == Code::kNoNode;
  if (code == Code::kTryAgain || code == Code::kSystemError) {
    // A list may be the search for a node whose create got no answer.
    const bool may_have_node = step_ == Step::kDelete || step_ == Step::kList || !node_.empty();
    Then(now, may_have_node ? step_ : Step::kBegin);
    wakeup_ += options_.think_mean;
    return;
  }
  PAXOS_CHECK(
      "INV-32",
      code == Code::kOk || is_absent || (code == Code::kNodeExists && step_ == Step::kMakeParent),
      static_cast<int>(code));
  switch (step_) {
    case Step::kMakeParent:
      return Then(now, Step::kCreate);
    case Step::kCreate:
      if (!is_absent) node_ = in.Text();
      return Then(now, is_absent ? Step::kMakeParent : Step::kList);
    case Step::kList:
      return OnChildren(now, code, in);
    case Step::kWatch:
      PAXOS_CHECK("INV-32", !is_absent || !session_.watches.contains(predecessor_), predecessor_);
      if (!is_absent) session_.watches.insert(predecessor_);
      return Then(now, is_absent ? Step::kList : Step::kWait);
    case Step::kAskToken:
      return is_absent ? Then(now, Step::kList) : OnToken(now, in);
    default:
      return Then(now, Step::kBegin);
  }
}

// A node of its own from an earlier attempt would block the lock for as long as the session lives.
void ZooKeeperClient::OnChildren(Instant now, Code code, Reader& in) {
  const std::string parent = attempt_.name() + "/";
  std::map<std::string, std::string> by_number;
  std::set<std::string> paths;
  std::vector<std::string> own;
  for (std::size_t count = in.Count(); count > 0; --count) {
    const std::string path = parent + std::string(in.Text());
    by_number[path.substr(path.size() - 10)] = path;
    paths.insert(path);
    if (path.starts_with(parent + Mark())) own.push_back(path);
  }
  // An alias keeps the session's id if the lock's path has that number too. It is listed last,
  // although its sequence number is lower, so a recipe that takes the first match finds its node.
  if (!options_.names_nodes_as_curator && attempt_.name().ends_with("-" + ShortText(session_.id)) &&
      own.size() == 2 && own.back() < own.front())
    own.pop_back();
  if (const auto seen = session_.watched_children.find(attempt_.name());
      seen != session_.watched_children.end())
    PAXOS_CHECK("INV-32", seen->second == paths, attempt_.name());
  if (watches_children_ && code == Code::kOk) session_.watched_children[attempt_.name()] = paths;
  for (const std::string& watched : session_.watches)
    PAXOS_CHECK("INV-32", !watched.starts_with(parent) || paths.contains(watched), watched);
  PAXOS_CHECK("INV-32", own.empty() || own.front().starts_with(parent + attempt_.note + "-"), own);
  PAXOS_CHECK("INV-32", own.size() <= 1 && (node_.empty() || own.empty() || own.front() == node_),
              own);
  if (own.empty() && !node_.empty()) {
    PAXOS_CHECK("INV-32", !IsSessionAlive(), node_);
    return Then(now, Step::kBegin);
  }
  if (own.empty()) return Then(now, Step::kCreate);
  node_ = own.front();
  const auto place = by_number.find(node_.substr(node_.size() - 10));
  if (place != by_number.begin()) predecessor_ = std::prev(place)->second;
  Then(now, place == by_number.begin() ? Step::kAskToken : Step::kWatch);
}

void ZooKeeperClient::OnToken(Instant now, Reader& in) {
  attempt_.token = lockservice::Token{static_cast<std::uint64_t>(in.Long())};
  judge_.OnRecipeEntered(attempt_, created_);
  Then(now, Step::kHold);
}

}  // namespace paxos::sim
