#include "lockservice/doors/zookeeper/connection.h"

#include <algorithm>
#include <utility>

#include "lockservice/access/demands.h"
#include "lockservice/access/logins.h"
#include "lockservice/doors/leasing/padding.h"
#include "lockservice/doors/zookeeper/four_letters.h"
#include "lockservice/doors/zookeeper/reading.h"
#include "net/wire/news.h"

namespace lockservice::doors::zookeeper {
namespace {

constexpr std::size_t kLengthBytes = 4;
constexpr std::size_t kReplyHeaderBytes = 16;
constexpr std::int32_t kConnectedState = 3;
constexpr std::size_t kRequestHeaderBytes = 8;

void WriteReply(std::string& bytes, std::int32_t xid, std::int64_t zxid, Code code,
                std::string_view fields) {
  Writer(bytes).Int(kReplyHeaderBytes + fields.size()).Int(xid).Long(zxid).Int(code).Raw(fields);
}

void WriteIdentities(Writer& out, const Caller& caller) {
  const std::vector<Caller> logins = lockservice::detail::LoginsOf(caller);
  out.Int(1 + logins.size()).Text("ip").Text(paxos::net::HostOf(caller.remote));
  for (const Caller& login : logins)
    out.Text(login.token_digest.empty() ? "x509" : "digest").Text(login.user);
}

void Empty(std::string& bytes) {
  bytes.clear();
  if (bytes.capacity() > Connection::kWaitingBytesMax) bytes.shrink_to_fit();
}

}  // namespace

Connection::Connection(Commons& commons, paxos::net::Stream& stream,
                       std::function<void()> on_closed)
    : commons_(commons),
      gateway_(commons.context.gateway),
      stream_(stream),
      on_closed_(std::move(on_closed)),
      watches_(commons.watches, *this) {
  stream_.SetHandler(*this);
}

Connection::~Connection() {
  if (HasTheSession()) commons_.by_session.erase(session_->id());
}

bool Connection::HasTheSession() const {
  const auto own = session_ ? commons_.by_session.find(session_->id()) : commons_.by_session.end();
  return own != commons_.by_session.end() && own->second == this;
}

void Connection::OnClosed(const paxos::Status& why) {
  if (why.code() == paxos::ErrorCode::kNotPermitted && stream_.is_encrypted())
    Warn("did not get in: " + why.message());
  if (HasTheSession() && !session_->is_closed() && HasAskedToClose())
    session_->Close([](const paxos::Status&) {});
  const bool has_lease = session_ && !session_->is_closed() && (is_greeted_ || !is_resumed_);
  if (has_lease && !MayTake() && (HasRoomForStranger() || !is_resumed_))
    commons_.abandoned.insert(Now() + leasing::Padded(session_->timeout()));
  std::exchange(on_closed_, {})();
}

// Some clients hang up right behind their close, while earlier requests are still under way.
bool Connection::HasAskedToClose() const {
  for (Reader frames(std::string_view(waiting_).substr(served_)); frames.ok();) {
    Reader request(frames.Text());
    request.Int();
    if (static_cast<Op>(request.Int()) == Op::kClose) return true;
  }
  return false;
}

bool Connection::MayTake() const {
  return IsMet({Right::kTake, Reach::kSome}, gateway_.RightsOf(caller_));
}

bool Connection::HasRights() const { return session_ && gateway_.RightsOf(caller_) != Rights{}; }

// ---- from bytes to requests -----------------------------------------------------------------

void Connection::OnBytes(std::string_view bytes) {
  waiting_.erase(0, std::exchange(served_, 0));
  waiting_ += bytes;
  bytes_received_ += bytes.size();
  if (session_) session_->Hear();
  ServeWaiting();
}

// What it leaves is served after the next reply or renewal, by OnDrained, or in the next turn.
void Connection::ServeWaiting() {
  const auto can_serve = [this] {
    return !is_busy_ && !is_stopping_ && !has_steps() && held_.empty() &&
           stream_.queued_bytes() <= kUnsentBytesMax;
  };
  for (const paxos::Instant begun = Now(); stream_.is_open() && can_serve();) {
    const std::optional<std::string_view> frame = TakeFrame();
    if (!frame) break;
    is_busy_ = true;
    session_ ? Serve(*frame) : Greet(Reader(*frame));
    if (is_busy_ || served_ == waiting_.size() || Now() - begun < kTimeOfAConnection) continue;
    Yield(Work::kShort, [] {});
  }
  if (served_ == waiting_.size()) {
    Empty(waiting_);
    served_ = 0;
  }
  CountBytes();
  const bool is_behind = !can_serve() && waiting_.size() - served_ > kWaitingBytesMax;
  if (!stream_.is_open() || std::exchange(is_paused_, is_behind) == is_behind) return;
  is_behind ? stream_.PauseReading() : stream_.ResumeReading();
}

std::optional<std::string_view> Connection::TakeFrame() {
  const std::string_view rest = std::string_view(waiting_).substr(served_);
  if (rest.size() < kLengthBytes) return std::nullopt;
  if (!session_ && IsFourLetterWord(rest.substr(0, kLengthBytes))) {
    CloseAfter(AnswerFourLetters(rest.substr(0, kLengthBytes), commons_.context),
               "its word is answered");
    return std::nullopt;
  }
  const auto size = static_cast<std::uint32_t>(Reader(rest).Int());
  if (size > kRequestBytesMax || (size > kStrangerBytesMax && !HasRights())) {
    Warn(session_ ? "was closed: a request has at most 1 MiB, and 4 KiB before a login"
                  : "was closed, since it speaks another protocol");
    Close("a request is too large");
    return std::nullopt;
  }
  if (rest.size() - kLengthBytes < size) return std::nullopt;
  served_ += kLengthBytes + size;
  return rest.substr(kLengthBytes, size);
}

// The last zxid that the client has seen does not matter: a session begins by catching up. A server
// that cannot serve just closes, and the client tries the next one.
void Connection::Greet(Reader in) {
  in.Int();
  in.Long();
  const std::chrono::milliseconds timeout{in.Int()};
  const LeaseId id{static_cast<std::uint64_t>(in.Long())};
  const std::string_view password = in.Text();
  if (!in.ok()) return Close("its first request was cut short");
  in.Bool();
  knows_read_only_ = in.ok();
  if (const paxos::Status admitted = Admit("", ""); !admitted.ok()) {
    Warn("did not get in: " + admitted.message());
    return Close("it is not admitted");
  }
  if (!gateway_.CheckReady().ok()) return Close("this server is not ready");
  if (id == LeaseId{} && !MayTake() && !HasRoomForStranger()) {
    Warn("was closed, since too many clients have opened a session and left without a login");
    return Close("there is no room for its session");
  }
  SessionEvents& events = *this;
  session_.emplace(gateway_, commons_.context.platform, caller_, events);
  is_resumed_ = id != LeaseId{};
  is_resumed_ ? session_->Resume(id, std::string(password)) : session_->Open(timeout);
}

// The timeout 0 says that the session has ended.
std::string Connection::GreetingOf(std::chrono::milliseconds timeout, LeaseId session,
                                   std::string_view password) const {
  std::string fields;
  Writer(fields).Int(0).Int(timeout.count()).Long(session.value()).Text(password);
  if (knows_read_only_) Writer(fields).Bool(false);
  std::string frame;
  Writer(frame).Text(fields);
  return frame;
}

bool Connection::HasRoomForStranger() {
  std::multiset<paxos::Instant>& abandoned = commons_.abandoned;
  abandoned.erase(abandoned.begin(), abandoned.upper_bound(Now()));
  return abandoned.size() < kAbandonedMax;
}

void Connection::Serve(std::string_view frame) {
  Reader in(frame);
  xid_ = in.Int();
  const auto op = static_cast<Op>(in.Int());
  if (!in.ok()) return Close("a request has no opcode");
  if (is_paused_) session_->Hear();
  session_->BeginRequest();
  if (IsWrite(op)) return Write(op, in);
  Writer out(fields_);
  switch (op) {
    case Op::kPing:
      return Reply({});
    case Op::kSync:
      return Sync(in);
    case Op::kAuth:
      return LogIn(in);
    case Op::kClose:
      return CloseSession();
    case Op::kWhoAmI:
      WriteIdentities(out, caller_);
      return Reply({});
    case Op::kExists:
    case Op::kGetData:
    case Op::kGetChildren:
    case Op::kGetChildren2:
    case Op::kCountDescendants:
    case Op::kGetAcl:
    case Op::kMultiRead:
    case Op::kGetEphemerals:
      return ReadOnceCurrent(op, frame.substr(kRequestHeaderBytes));
    default:
      return ReadNow(op, frame.substr(kRequestHeaderBytes));
  }
}

// ---- requests -------------------------------------------------------------------------------

// One catch-up serves all reads that had come when it began, so a pipeline waits only once. A
// client without rights may not ask the leader, and is shown no node.
void Connection::ReadOnceCurrent(Op op, std::string_view fields) {
  const std::uint64_t request_end = bytes_received_ - (waiting_.size() - served_);
  if (request_end <= bytes_before_catch_up_ || !HasRights()) return ReadNow(op, fields);
  CatchUp(GetTotals{}, [this, op, kept = std::string(fields),
                        received = bytes_received_](const ReadResult& /*read*/) {
    bytes_before_catch_up_ = received;
    ReadNow(op, kept);
  });
}

void Connection::ReadNow(Op op, std::string_view fields) {
  if (!IsLongRead(op, fields, gateway_.feed())) return ServeRead(op, Reader(fields));
  Yield(Work::kLong, [this, op, kept = std::string(fields)] { ServeRead(op, Reader(kept)); });
}

void Connection::ServeRead(Op op, Reader in) {
  commons_.watches.Look();
  Writer out(fields_);
  const Verdict verdict =
      AnswerRead(op, {Tree(gateway_, caller_), watches_, session_->id(), in, out});
  Reply(verdict);
  // Clients do not look at this reply, and would wait for ever for a watch that is not set.
  const bool restores = op == Op::kSetWatches || op == Op::kSetWatches2;
  if (restores && verdict.code == Code::kSystemError) Close("there is no room for its watches");
}

void Connection::Write(Op op, Reader& in) {
  std::optional<EditKeys> edit =
      writing_.emplace(op, in, Tree(gateway_, caller_), session_->id()).TakeEdit();
  if (!edit) {
    Writer out(fields_);
    return Reply(writing_->AnswerRefusal(out));
  }
  edit->writer = session_->id();
  edit->resumes = session_->resumes();
  edit->date = std::int64_t{commons_.context.platform.Date()} * 1000;

  Call(LeaseCall{{}, *std::move(edit)}, std::nullopt,
       [this, sent = Now()](const paxos::Result<OperationReply>& reply) { OnEdited(reply, sent); });
}

// A follower soon hears of a commit that changes a key. It need not wait for another one if it has
// all the changes that the edit has seen.
void Connection::OnEdited(const paxos::Result<OperationReply>& reply, paxos::Instant sent) {
  if (!reply.has_value()) return Fail(reply.error());
  const auto* edited = std::get_if<Edited>(&*reply);
  if (edited == nullptr || edited->fault == EditFault::kNoLease ||
      edited->fault == EditFault::kResumed)
    return Close("the session has ended or moved");
  if (const KeyRecord* contender = NewContenderOf(*edited))
    contender->Waits() ? gateway_.CountBusy(Door::kZooKeeper)
                       : gateway_.CountGrant(Door::kZooKeeper, Now() - sent);
  Writer out(fields_);
  Verdict verdict = writing_->Answer(*edited, out);
  if (gateway_.feed().revision >= edited->revision) return Reply(verdict);
  WaitFor(edited->version, [this, verdict = std::move(verdict)] { Reply(verdict); });
}

void Connection::Sync(Reader& in) {
  Writer(fields_).Text(in.Text());
  if (!in.ok()) return Reply(Malformed());
  CatchUp(GetTotals{}, [this](const ReadResult& /*read*/) { Reply({}); });
}

// Its reply has no zxid. go-zookeeper would restore its watches from that one on, and miss changes.
void Connection::LogIn(Reader& in) {
  in.Int();
  const std::string_view scheme = in.Text();
  const std::string_view secret = in.Text();
  const std::size_t colon = secret.find(':');
  const bool is_digest = scheme == "digest" && colon != std::string_view::npos;
  if (!is_digest || !Admit(secret.substr(0, colon), secret.substr(colon + 1)).ok()) {
    Warn(is_digest ? "did not get in: wrong token or user"
                   : "did not get in: a login has the scheme digest, with USER:TOKEN");
    std::string frame;
    WriteReply(frame, xid_, 0, Code::kAuthFailed, "");
    return CloseAfter(frame, "its login has failed");
  }
  WriteReply(held_, xid_, 0, Code::kOk, "");
  is_busy_ = false;
  session_->Look();
  Flush();
  if (!held_.empty() && MayAskForNextLogin()) stream_.Send(std::exchange(held_, {}));
}

// A resumed session may need several logins before it is renewed, and clients send each only after
// the reply to the last. [S35] These replies use less than half of the lease's padding.
bool Connection::MayAskForNextLogin() const {
  constexpr std::chrono::milliseconds kOfThePadding{500};
  return is_resumed_ && !session_->is_renewing() &&
         session_->TimeoutLeft() + kOfThePadding > greeted_timeout_;
}

paxos::Status Connection::Admit(std::string_view user, std::string_view token) {
  paxos::Result<Caller> caller = gateway_.Admit({.door = Door::kZooKeeper,
                                                 .remote = stream_.remote(),
                                                 .user = std::string(user),
                                                 .token = std::string(token),
                                                 .certificate = stream_.certified()});
  if (!caller.has_value()) return caller.error();
  lockservice::detail::AddLogin(caller_, *std::move(caller));
  watches_.ChargeTo(caller_);
  return paxos::Status::Ok();
}

// Nothing vouches for this reply, and nothing needs to: the client has given up its locks.
void Connection::CloseSession() {
  session_->Close([this](const paxos::Status& closed) {
    std::string frame;
    if (closed.ok()) WriteReply(frame, xid_, -1, Code::kOk, "");
    CloseAfter(frame, "the client has closed its session");
  });
}

// ---- replies --------------------------------------------------------------------------------

// The client restores its watches from the zxid on, so it must have heard of all changes up to it.
void Connection::Reply(const Verdict& verdict) {
  if (!verdict.why.empty())
    commons_.context.warn("a ZooKeeper request was refused: " + verdict.why);
  commons_.watches.Look();
  WriteReply(held_, xid_, static_cast<std::int64_t>(gateway_.feed().revision.value()), verdict.code,
             verdict.ok() ? fields_ : std::string_view{});
  Empty(fields_);
  writing_.reset();
  is_busy_ = false;
  Flush();
}

// The protocol says "unknown" and "try another server" only by closing the connection.
void Connection::Refuse(const paxos::Status& why) {
  const bool is_of_cluster =
      why.code() == paxos::ErrorCode::kUnavailable || why.code() == paxos::ErrorCode::kTimeout;
  is_of_cluster ? Close(why.message()) : Reply(VerdictOf(why));
}

void Connection::Flush() {
  if (!held_.empty() && session_->IsVouchedFor() && session_->OutlastsRequest()) {
    stream_.Send(held_);
    Empty(held_);
  }
  CountBytes();
}

// What is still queued must not leave later, when the session may be over.
void Connection::Close(const std::string& why) {
  if (stream_.is_open()) stream_.Close({paxos::ErrorCode::kUnavailable, why});
}

void Connection::CloseAfter(std::string_view last_bytes, const std::string& why) {
  stream_.Send(last_bytes);
  if (stream_.is_open()) stream_.CloseAfterFlush({paxos::ErrorCode::kUnavailable, why});
}

void Connection::Warn(const std::string& what) const {
  commons_.context.warn("a ZooKeeper client at " + paxos::net::HostOf(stream_.remote()) + " " +
                        what);
}

// ---- what the session and the watches tell --------------------------------------------------

// A client logs in only after its greeting. If its session may not be renewed before that, the
// greeting gives it a shorter timeout, which the lease still covers.
void Connection::OnSessionConfirmed() {
  if (!is_greeted_ && !session_->IsVouchedFor() && session_->is_renewing()) return;
  if (!std::exchange(is_greeted_, true)) {
    const auto timeout = session_->IsVouchedFor() ? session_->timeout() : session_->TimeoutLeft();
    if (timeout < kTimeoutMin / 4) return Close("its session is about to end");
    if (Connection* former = std::exchange(commons_.by_session[session_->id()], this))
      former->Close("its session has moved");
    greeted_timeout_ = timeout;
    stream_.Send(GreetingOf(timeout, session_->id(), session_->password()));
    is_busy_ = false;
  }
  Flush();
  ServeWaiting();
}

// A client hears that its session has ended only in the answer to a resume.
void Connection::OnSessionLost(const paxos::Status& why) {
  if (why.code() == paxos::ErrorCode::kOverloaded) Warn("was closed: " + why.message());
  if (is_greeted_ || !is_resumed_ || why.code() != paxos::ErrorCode::kNotFound)
    return Close(why.message());
  CloseAfter(GreetingOf({}, {}, std::string(kPasswordBytes, '\0')), why.message());
}

// A renewal keeps the session's nodes, so it needs the right to take each of them.
bool Connection::MayKeepSession() {
  if (!MayTake()) return HasRoomForStranger() && !session_->HasNodes();
  const Rights rights = gateway_.RightsOf(caller_);
  const auto may_keep = [&rights](const KeyRecord* node) {
    return node->kind == KeyKind::kPlaceholder ||
           IsMet({Right::kTake, Reach::kName, node->name}, rights);
  };
  return IsMet({Right::kTake, Reach::kPrefix, "/"}, rights) ||
         std::ranges::all_of(gateway_.feed().store.OfLease(session_->id()), may_keep);
}

void Connection::OnChangesMissed(Revision seen) {
  if (CatchUpWatches(Tree(gateway_, caller_), watches_, seen)) return;
  gateway_.budgets().key_history.CountRefusal(PayerOf(caller_));
  Close("this server has skipped changes");
}

void Connection::Notify(EventType type, std::string_view name) {
  if (!IsBuiltIn(name) && !Tree(gateway_, caller_).MaySee(name)) return;
  if (held_.size() > kHeldBytesMax) return Close("too many notifications are held back");
  std::string fields;
  Writer(fields).Int(type).Int(kConnectedState).Text(PathOf(name));
  WriteReply(held_, kNotificationXid, -1, Code::kOk, fields);
  Flush();
}

}  // namespace lockservice::doors::zookeeper
