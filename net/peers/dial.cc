#include "net/peers/dial.h"

#include <unistd.h>

#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "net/loop/descriptors.h"
#include "net/loop/lookup.h"
#include "net/loop/socket.h"
#include "net/peers/handshake_permit.h"
#include "net/peers/trunks.h"
#include "net/runtime.h"
#include "net/streams/socket_inbox.h"
#include "net/streams/socket_stream.h"
#include "net/streams/starting.h"
#include "net/wire/greeter.h"

namespace paxos::net {

// The loop holds it while it connects; once `events_` is null it is silent and lets go of
// everything.
class Dial::Attempt final : public GreeterEvents, public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(Runtime& runtime, const Address& address, const DialOptions& options, Greeting greeting,
          DialEvents& events, std::shared_ptr<detail::Trunks> trunks = {})
      : runtime_(runtime),
        address_(address),
        options_(options),
        trunks_(std::move(trunks)),
        greeting_(std::move(greeting)),
        events_(&events),
        tls_(options.tls),
        deadline_(runtime) {}
  ~Attempt() override { CloseSocket(); }
  Attempt(const Attempt&) = delete;
  Attempt& operator=(const Attempt&) = delete;

  void Begin();
  void BeginRelayed(int fd);
  void GiveUp();
  [[nodiscard]] bool FindsStarting() const;

  void OnGreeted(Greeter& greeter, const Hello& theirs) override;
  void OnGreetingFailed(Greeter& greeter, GreetingFailure how, const Status& why) override;

 private:
  void GreetOnChannel();
  void Greet(std::unique_ptr<Connection> connection);
  void DialDirectly();
  void AskTransport();
  void OnFound(const Lookup::Found& found);
  void TryNext();
  void OnNoAnswer(const std::string& why);
  void OnConnected();
  std::unique_ptr<Connection> ConnectionOver(int fd);
  void FallBackToPlain();
  void Fail(DialFailure how, const Status& why);
  void FailToConnect(const std::string& why);
  void CloseSocket();

  Runtime& runtime_;
  const Address address_;
  const DialOptions options_;
  const std::shared_ptr<detail::Trunks> trunks_;
  Greeting greeting_;
  DialEvents* events_;
  std::shared_ptr<const Tls> tls_;                  // null after the fallback
  std::shared_ptr<detail::ChannelHandle> channel_;  // while its trunk is dialed
  std::shared_ptr<detail::Bell> trunk_news_;
  bool has_begun_anew_ = false;
  std::unique_ptr<Lookup> lookup_;
  std::optional<detail::SocketInbox> inbox_;
  Address tried_{};  // last
  std::deque<Address> untried_;
  int fd_ = -1;
  detail::Descriptor descriptor_;
  Timer deadline_;
  std::optional<detail::HandshakePermit> permit_;
  std::unique_ptr<Greeter> greeter_;
  Instant greets_since_{};
};

void Dial::Attempt::Begin() {
  channel_ = trunks_ != nullptr ? trunks_->Open(address_, greeting_.ours().cluster) : nullptr;
  if (channel_ == nullptr) return DialDirectly();
  trunk_news_ = std::make_shared<detail::Bell>(runtime_, [this] { GreetOnChannel(); });
  channel_->Watch(trunk_news_);
  GreetOnChannel();
}

// [N1] A hello that had waited for the trunk would look like that of an old disk.
void Dial::Attempt::GreetOnChannel() {
  if (channel_->awaits_trunk()) return;
  trunk_news_->TurnOff();
  // Greeting::known_levels tells only once, and a direct dial may follow.
  if (greeting_.known_levels)
    greeting_.known_levels = [levels = greeting_.known_levels()] { return levels; };
  Greet(std::make_unique<Connection>(runtime_, std::move(channel_), tls_, options_.connection));
}

void Dial::Attempt::AskTransport() {
  deadline_.SetAfter(options_.connect_time_max, [this] { FailToConnect("no answer in time"); });
  inbox_.emplace(runtime_, [this](const Result<int>& socket) {
    if (!socket) return FailToConnect(socket.error().message());
    deadline_.Cancel();
    inbox_.reset();
    Greet(ConnectionOver(*socket));
  });
  options_.transport->Connect(ShortText(address_), inbox_->slot());
}

void Dial::Attempt::DialDirectly() {
  if (options_.transport != nullptr) return AskTransport();
  if (IsNumeric(address_)) return OnFound(std::vector{address_});
  deadline_.SetAfter(options_.lookup_time_max,
                     [this] { FailToConnect("the name was not found in time"); });
  lookup_ = std::make_unique<Lookup>(runtime_, address_,
                                     [this](const Lookup::Found& found) { OnFound(found); });
}

void Dial::Attempt::OnFound(const Lookup::Found& found) {
  if (!found.has_value()) return FailToConnect(found.error().message());
  untried_.assign(found->begin(), found->end());
  const auto connect = [this] { OnNoAnswer("no address to connect to"); };
  if (tls_ == nullptr || options_.is_urgent) return connect();
  deadline_.SetAfter(options_.connect_time_max,
                     [this] { FailToConnect("too many other handshakes wait for it"); });
  permit_.emplace(runtime_, ShortText(address_), connect);
}

// Each address has its own time, since the first may be a hole that swallows everything. What fails
// at once is told from the loop, too: whoever dials is still at it.
void Dial::Attempt::TryNext() {
  tried_ = untried_.front();
  untried_.pop_front();
  CloseSocket();
  const auto fail_after = [this](Duration delay, const std::string& why) {
    deadline_.SetAfter(delay, [this, why] { OnNoAnswer(why); });
  };
  const Result<int> begun = BeginToConnect(tried_);
  if (!begun.has_value()) return fail_after(Duration{0}, begun.error().message());
  fd_ = *begun;
  const Status watched = descriptor_.Watch(
      runtime_.descriptors(), fd_,
      [self = shared_from_this()](detail::Ready /*ready*/) { self->OnConnected(); });
  if (!watched.ok()) return fail_after(Duration{0}, watched.message());
  descriptor_.Await(detail::Ready::kToWrite);
  fail_after(options_.connect_time_max, "no answer in time");
}

void Dial::Attempt::OnNoAnswer(const std::string& why) {
  if (untried_.empty()) return FailToConnect(why);
  TryNext();
}

// Dialing a free port of this machine, the kernel may pick that very port as ours and connect the
// socket to itself; while that lasts, the server that is dialed could not bind it.
void Dial::Attempt::OnConnected() {
  if (!detail::IsWritable(fd_)) return descriptor_.Await(detail::Ready::kToWrite);
  if (const int error = ErrorOf(fd_); error != 0) return OnNoAnswer(TextOf(error));
  if (IsSelfConnected(fd_)) return FailToConnect("nobody there");
  deadline_.Cancel();
  descriptor_.Forget();
  Greet(ConnectionOver(std::exchange(fd_, -1)));
}

// Its permits are not those of direct dials, which may all be waiting for a broken path.
void Dial::Attempt::BeginRelayed(int fd) {
  fd_ = fd;
  const auto greet = [this] {
    std::unique_ptr<Connection> connection = ConnectionOver(std::exchange(fd_, -1));
    connection->socket().SetRelayed(address_);
    Greet(std::move(connection));
  };
  if (tls_ == nullptr) return greet();
  permit_.emplace(runtime_, detail::RelayedRemote(address_), greet);
}

std::unique_ptr<Connection> Dial::Attempt::ConnectionOver(int fd) {
  auto connection = std::make_unique<Connection>(runtime_, fd, options_.connection);
  if (tls_ != nullptr)
    connection->socket().BeginTls(*tls_, address_.host, greeting_.ours().cluster);
  return connection;
}

void Dial::Attempt::Greet(std::unique_ptr<Connection> connection) {
  greets_since_ = Now();
  greeter_ = std::make_unique<Greeter>(std::move(connection), Side::kDialer, greeting_, *this);
}

bool Dial::Attempt::FindsStarting() const {
  if (channel_ != nullptr) return channel_->is_host_starting();
  return greeter_ != nullptr && Now() - greets_since_ >= detail::kStartingAfter;
}

void Dial::Attempt::FallBackToPlain() {
  tls_.reset();
  if (options_.transport != nullptr) return AskTransport();
  untried_.push_front(tried_);
  TryNext();
}

void Dial::Attempt::CloseSocket() {
  const int fd = std::exchange(fd_, -1);
  if (fd < 0) return;
  descriptor_.Forget();
  ::close(fd);
}

void Dial::Attempt::OnGreeted(Greeter& greeter, const Hello& theirs) {
  const auto self = shared_from_this();
  const auto finished = std::move(greeter_);
  permit_.reset();
  std::exchange(events_, nullptr)->OnConnected(greeter.Take(), theirs);
}

void Dial::Attempt::OnGreetingFailed(Greeter& /*greeter*/, GreetingFailure how, const Status& why) {
  const auto self = shared_from_this();
  const auto finished = std::move(greeter_);
  switch (how) {
    case GreetingFailure::kBroken:
      if (why.reason() == ErrorReason::kOutdatedTrunk && !std::exchange(has_begun_anew_, true))
        return Begin();
      if (why.reason() == ErrorReason::kNoTrunk) return DialDirectly();
      if (options_.falls_back_to_plain && why.reason() == ErrorReason::kNoTls)
        return FallBackToPlain();
      return Fail(DialFailure::kUnreachable, why);
    case GreetingFailure::kWeRefused:
      return Fail(DialFailure::kWeRefused, why);
    case GreetingFailure::kTheyRefused:
      return Fail(DialFailure::kTheyRefused, why);
  }
}

void Dial::Attempt::FailToConnect(const std::string& why) {
  Fail(DialFailure::kUnreachable, {ErrorCode::kUnavailable, why});
}

void Dial::Attempt::Fail(DialFailure how, const Status& why) {
  const auto self = shared_from_this();  // the callback that held it may be dropped by GiveUp
  DialEvents* const events = events_;
  GiveUp();
  const std::string where = ShortText(address_);  // which the dial of a trunk has said already
  events->OnDialFailed(how, why.message().starts_with(where) ? why : why.Annotate(where));
}

void Dial::Attempt::GiveUp() {
  events_ = nullptr;
  deadline_.Cancel();
  greeter_.reset();
  if (trunk_news_ != nullptr) trunk_news_->TurnOff();
  channel_.reset();
  lookup_.reset();
  inbox_.reset();
  permit_.reset();
  CloseSocket();
}

Dial::Dial(Runtime& runtime, const Address& address, const DialOptions& options, Greeting greeting,
           DialEvents& events, std::shared_ptr<detail::Trunks> trunks)
    : attempt_(std::make_shared<Attempt>(runtime, address, options, std::move(greeting), events,
                                         std::move(trunks))) {
  attempt_->Begin();
}

Dial::Dial(Runtime& runtime, int relayed, const Address& address, const DialOptions& options,
           Greeting greeting, DialEvents& events) {
  DialOptions once = options;
  once.falls_back_to_plain = false;  // that takes another socket
  attempt_ = std::make_shared<Attempt>(runtime, address, once, std::move(greeting), events);
  attempt_->BeginRelayed(relayed);
}

Dial::~Dial() { attempt_->GiveUp(); }

bool Dial::FindsStarting() const { return attempt_->FindsStarting(); }

}  // namespace paxos::net
