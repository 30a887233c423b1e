// The part of SocketStream that has to do with TLS.
//
//   BeginSend -> queue_ -> Encrypt -> sealed_ -> send         recv -> Decrypt -> OnBytes
#include <utility>

#include "net/streams/socket_stream.h"

namespace paxos::net {

void SocketStream::BeginTls(const Tls& tls, const std::string& dialed_host) {
  tls_ = std::make_unique<TlsSession>(tls, TlsSession::End::kDialer, &sealed_);
  tls_->AskFor(dialed_host);
  LimitHandshake();
  Decrypt({});
}

void SocketStream::OfferTls(std::shared_ptr<const Tls> tls) { offered_ = std::move(tls); }

void SocketStream::RequireTls(std::shared_ptr<const Tls> tls, std::string when_plain) {
  offered_ = std::move(tls);
  when_plain_ = std::move(when_plain);
  LimitHandshake();
}

void SocketStream::LimitHandshake() {
  if (stage_ != Stage::kOpen || deadline_.is_set()) return;
  deadline_.SetAfter(options_.handshake_time_max, [this] {
    Close({ErrorCode::kTimeout, "no TLS handshake in time"});
  });
}

// What was queued before could not leave until this is decided.
void SocketStream::OnFirstBytes(std::string_view bytes) {
  const std::shared_ptr<const Tls> tls = std::move(offered_);
  const std::optional<std::string> refusal = std::exchange(when_plain_, std::nullopt);
  if (BeginsTls(bytes)) {
    tls_ = std::make_unique<TlsSession>(*tls, TlsSession::End::kListener, &sealed_);
    return LimitHandshake();
  }
  if (refusal) queue_ = *refusal;
  if (!queue_.empty()) FlushAtTurnEnd();
  if (refusal)
    CloseAfterFlush({ErrorCode::kNotPermitted, "it came without TLS, which is required"});
}

// A stream that is being flushed finishes its handshake, since its last bytes wait for that. After
// a failure it is flushed too: the other side is owed the alert that says why.
void SocketStream::Decrypt(std::string_view bytes) {
  const bool was_shaking_hands = tls_->is_shaking_hands();
  if (stage_ != Stage::kOpen && !was_shaking_hands) return;
  std::string plain;
  const std::size_t unsent = sealed_.size();
  Status status = tls_->Decrypt(bytes, &plain);
  // TLS answers some records by itself, and no Send looks at the bound for those.
  if (sealed_.size() > unsent && unsent > options_.write_bytes_max)
    return Close({ErrorCode::kOverloaded, "it does not read what TLS answers"});
  if (was_shaking_hands && tls_->is_established() && stage_ == Stage::kOpen) deadline_.Cancel();
  if (was_shaking_hands || !sealed_.empty()) FlushAtTurnEnd();
  if (!plain.empty()) Deliver(plain);
  if (!status.ok()) CloseAfterFlush(std::move(status));
}

Status SocketStream::Seal() {
  if (tls_->is_shaking_hands()) return Status::Ok();
  Status status = tls_->is_established() ? tls_->Encrypt(queue_) : Status::Ok();
  Empty(&queue_);
  if (stage_ == Stage::kDraining) tls_->SayGoodbye();
  return status;
}

bool SocketStream::awaits_tls() const {
  return offered_ != nullptr || (tls_ != nullptr && tls_->is_shaking_hands());
}

std::optional<Certified> SocketStream::certified() const {
  return tls_ != nullptr ? tls_->certified() : std::nullopt;
}

}  // namespace paxos::net
