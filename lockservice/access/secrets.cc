#include "lockservice/access/secrets.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "paxos/check.h"
#include "paxos/codec/text_writer.h"

namespace lockservice {
namespace {

using Sha256 = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

constexpr std::string_view kDigestBeginning = "sha256:";
constexpr std::string_view kHexadecimal = "0123456789abcdef";

Sha256 Sha256Of(std::string_view bytes) {
  Sha256 digest{};
  const auto* data = reinterpret_cast<const unsigned char*>(bytes.data());
  const bool is_done = SHA256(data, bytes.size(), digest.data()) != nullptr;
  PAXOS_CHECK("ACCESS", is_done);
  return digest;
}

std::string InHexadecimal(const Sha256& bytes) {
  std::string text;
  paxos::AppendHex(bytes.data(), bytes.size(), &text);
  return text;
}

}  // namespace

paxos::Result<std::string> DrawToken() {
  Sha256 bytes{};
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1)
    return paxos::Status(paxos::ErrorCode::kIo, "the system gives no random numbers");
  return "quorate_" + InHexadecimal(bytes);
}

std::string DigestOfToken(std::string_view token) {
  return std::string(kDigestBeginning) + InHexadecimal(Sha256Of(token));
}

std::optional<std::string> ParseDigest(std::string_view text) {
  std::string digest(text);
  std::transform(digest.begin(), digest.end(), digest.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  const bool is_digest =
      digest.starts_with(kDigestBeginning) &&
      digest.size() == kDigestBeginning.size() + 2 * Sha256{}.size() &&
      digest.find_first_not_of(kHexadecimal, kDigestBeginning.size()) == std::string::npos;
  return is_digest ? std::optional(digest) : std::nullopt;
}

bool AreEqualDigests(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace lockservice
