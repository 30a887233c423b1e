// TLS for one connection, without its socket: bytes of the wire in, plain bytes out, and back.
//
// Decrypt returns everything that can be decrypted. All that stays inside is the beginning of a
// record whose end is still to come, so nothing waits here while the socket has nothing to read.
//
// An established session fails at its next read or write once the other side's name is retired, its
// authority is no longer trusted, or it is a user whose certificate has expired. A server's expired
// certificate ends no session, so that a missed renewal does not cost the cluster its majority.
//
// Since OpenSSL does not get the socket, a turn still has one recv and one send for a connection,
// and no write raises SIGPIPE.
#pragma once

#include <cstddef>
#include <cstdint>
#include <ctime>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/tls/certified.h"
#include "quorate/result.h"

struct bio_st;
struct ssl_st;
struct x509_store_ctx_st;

namespace paxos::net {

class Tls;

// No frame, and no request of Redis or HTTP, begins with the byte that a handshake begins with.
constexpr bool BeginsTls(std::string_view bytes) { return bytes.starts_with('\x16'); }

// What the other side may send until the handshake is over.
inline constexpr std::size_t kHandshakeBytesMax = 64 * 1024;

// How a dial ends whose handshake was answered by something else, or by closing.
Status NoTlsAnswer();

class TlsSession {
 public:
  enum class End : std::uint8_t { kDialer, kListener };

  // Whatever has to be sent is appended to `wire`, which must outlive the session. A dialer begins
  // with Decrypt of no bytes.
  TlsSession(const Tls& tls, End end, std::string* wire);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  // A dialer tells the other side which name it has dialed (SNI), so that a proxy can route by it.
  // Before the first Decrypt. An IP address is not told, as RFC 6066 has it.
  void AskFor(std::string host);
  // Tells which cluster it wants (wanted_cluster.h), also before the first Decrypt. 0: any.
  void AskForCluster(ClusterId cluster);

  // Appends to `plain`, also what came before an error. Errors are final. kUnavailable: the other
  // side said goodbye, or NoTlsAnswer; kNotPermitted: TLS failed, and `wire` tells the other side.
  Status Decrypt(std::string_view bytes, std::string* plain);
  // These two are for an established session.
  Status Encrypt(std::string_view plain);
  // Tells the other side that nothing was cut off. Only the first call does anything.
  void SayGoodbye();

  [[nodiscard]] bool is_shaking_hands() const { return stage_ == Stage::kHandshake; }
  [[nodiscard]] bool is_established() const { return stage_ == Stage::kEstablished; }
  [[nodiscard]] bool awaits_first_answer() const {
    return end_ == End::kDialer && handshake_bytes_ == 0;
  }
  [[nodiscard]] const std::optional<Certified>& certified() const { return certified_; }
  // Since the handshake, our files were reloaded, or a certificate of either side has expired.
  [[nodiscard]] bool IsOutdated() const;

 private:
  enum class Stage : std::uint8_t { kHandshake, kEstablished, kOver };

  bio_st* NewBio();
  static int VerifyNotRetired(int is_valid, x509_store_ctx_st* check);
  Status ShakeHands();
  Status CheckStillAccepted();
  [[nodiscard]] bool IsStillTrusted() const;
  Status ReadRecords(std::string* plain);
  Status Fail(Status why);

  const std::shared_ptr<const Tls> tls_;
  const std::uint64_t loads_;
  const End end_;
  std::string* const wire_;
  ssl_st* ssl_ = nullptr;
  Stage stage_ = Stage::kHandshake;
  std::string_view unread_{};  // during Decrypt
  std::size_t handshake_bytes_ = 0;
  std::uint64_t retirements_ = 0;      // RetiredNames::changes at the last check
  std::uint64_t trusted_at_ = loads_;  // Tls::loads at the last check
  std::optional<std::time_t> user_expiry_{};
  std::optional<Certified> certified_{};
};

}  // namespace paxos::net
