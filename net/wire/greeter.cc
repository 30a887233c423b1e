#include "net/wire/greeter.h"

#include <utility>

namespace paxos::net {
namespace {

// Of a refusal's text, so that the frame stays within kHelloBytesMax.
constexpr std::size_t kTextBytesMax = 512;

Status Malformed(std::string_view what, const Status& why) {
  return {ErrorCode::kDamaged, std::string(what) + ": " + why.message()};
}

Status Untrusted(std::string text) { return {ErrorCode::kNotPermitted, std::move(text)}; }

// The texts are read on both sides, so they say neither "we" nor "they".
Status CheckIsServer(const std::optional<Certified>& shown, const Hello& hello) {
  if (!shown || shown->role != Certified::Role::kServer) {
    return Untrusted("the certificate of a server is needed, and " +
                     (shown ? "that of " + ShortText(*shown) : "none") +
                     " was shown; clients connect to the client port");
  }
  const Certified said{
      .cluster = hello.cluster, .role = Certified::Role::kServer, .node = hello.node};
  if (detail::MayBeServer(*shown, hello.cluster, hello.node)) return Status::Ok();
  if (!shown->host.empty()) {
    return Untrusted("the certificate of " + ShortText(*shown) +
                     " was shown. It counts only for these groups, and only on a Host or for a "
                     "client that sets ClientOptions::cluster");
  }
  return Untrusted("the certificate of " + ShortText(*shown) + " came with the hello of " +
                   ShortText(said) + "; give each server its own certificate");
}

}  // namespace

Greeter::Greeter(std::unique_ptr<Connection> connection, Side side, const Greeting& greeting,
                 GreeterEvents& events)
    : connection_(std::move(connection)), side_(side), greeting_(greeting), events_(events) {
  connection_->SetHandler(*this);
  if (side_ == Side::kDialer) SayHello();
}

Levels Greeter::TheirLevels() const {
  if (theirs_) return theirs_->levels;
  return greeting_.known_levels ? greeting_.known_levels() : Levels{};
}

void Greeter::SayHello() {
  const Hello ours = greeting_.ours();
  connection_->Send(FrameType::kHello, ToGroup(ours.levels),
                    [&](std::string* out) { *out += PayloadOf(ours, TheirLevels()); });
}

Status Greeter::OnFrame(Connection& /*connection*/, const Frame& frame) {
  if (frame.type == FrameType::kHello) {
    const Result<Hello> hello = ReadHello(frame);
    return hello.has_value() ? OnHello(*hello) : Malformed("hello", hello.error());
  }
  if (frame.type == FrameType::kHelloRefused && side_ == Side::kDialer) {
    const Result<HelloRefused> refused = ReadRefusal(frame);
    return refused.has_value() ? OnRefused(*refused) : Malformed("refusal", refused.error());
  }
  return {ErrorCode::kDamaged, "a frame other than hello came first"};
}

// Until this has passed, a hello is anybody's claim, and nothing may follow from it: a refusal for
// its cluster or its disk can end a process.
Status Greeter::Authenticate(const Hello& hello) const {
  if (!connection_->is_encrypted()) {
    if (!requires_tls_) return Status::Ok();
    return Untrusted(
        "this port requires TLS: connect with the cluster's ca.crt, and as a server also with a "
        "certificate");
  }
  const bool must_be_server =
      side_ == Side::kDialer || hello.role == Role::kPeer || greeting_.check_certificate;
  if (!must_be_server) return Status::Ok();
  std::optional<Certified> shown = connection_->certified();
  Status status = CheckIsServer(shown, hello);
  if (!status.ok() || !shown || !greeting_.check_certificate) return status;
  shown->node = hello.node;  // a host's certificate names none
  return greeting_.check_certificate(*shown);
}

// The last statement of each branch may destroy this object.
Status Greeter::OnHello(const Hello& hello) {
  if (Status trusted = Authenticate(hello); !trusted.ok()) {
    Distrust(trusted);
    return Status::Ok();
  }
  theirs_ = hello;
  if (Status judged = greeting_.check(hello); !judged.ok()) {
    Refuse(judged);
    return Status::Ok();
  }
  if (side_ == Side::kListener) SayHello();
  connection_->Admit(greeting_.limits);
  events_.OnGreeted(*this, hello);
  return Status::Ok();
}

Status Greeter::OnRefused(const HelloRefused& refused) {
  if (refused.code == ErrorCode::kOk) return {ErrorCode::kDamaged, "a refusal that says ok"};
  Status judged = Authenticate(refused.by);
  const auto& check = greeting_.check_refuser ? greeting_.check_refuser : greeting_.check;
  if (judged.ok()) judged = check(refused.by);
  if (!judged.ok()) {
    events_.OnGreetingFailed(*this, GreetingFailure::kWeRefused, judged);
  } else {
    events_.OnGreetingFailed(*this, GreetingFailure::kTheyRefused,
                             detail::JudgeRefusalOf(greeting_.ours(), refused));
  }
  return Status::Ok();
}

void Greeter::Refuse(const Status& why) {
  SayRefusal(why,
             greeting_.remembered && theirs_ ? greeting_.remembered(theirs_->node) : PersistSeq{});
  events_.OnGreetingFailed(*this, GreetingFailure::kWeRefused, why);
}

// A listener does not learn whom the hello named. A dialer knows whom it dialed.
void Greeter::Distrust(const Status& why) {
  SayRefusal(why, PersistSeq{});
  events_.OnGreetingFailed(
      *this, side_ == Side::kDialer ? GreetingFailure::kWeRefused : GreetingFailure::kBroken, why);
}

void Greeter::SayRefusal(const Status& why, PersistSeq remembered) {
  const HelloRefused refusal{.code = why.code(),
                             .text = why.message().substr(0, kTextBytesMax),
                             .by = greeting_.ours(),
                             .remembered = remembered};
  connection_->Send(FrameType::kHelloRefused, ToGroup(refusal.by.levels),
                    [&](std::string* out) { *out += PayloadOf(refusal, TheirLevels()); });
  connection_->CloseAfterFlush(why);
}

void Greeter::OnClosed(Connection& /*connection*/, const Status& why) {
  events_.OnGreetingFailed(*this, GreetingFailure::kBroken, why);
}

}  // namespace paxos::net
