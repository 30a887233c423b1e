#include "net/tls/owned_nonce.h"

#include <openssl/sha.h>

#include <array>

#include "paxos/check.h"

namespace paxos::net::detail {
namespace {

std::uint64_t FirstWordOfSha256(std::string_view bytes) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  const auto* data = reinterpret_cast<const unsigned char*>(bytes.data());
  const bool is_done = SHA256(data, bytes.size(), digest.data()) != nullptr;
  PAXOS_CHECK("ACCESS", is_done);
  std::uint64_t word = 0;
  for (std::size_t i = 0; i < sizeof word; ++i) word = word << 8 | digest.at(i);
  return word;
}

}  // namespace

paxos::detail::SessionOwner OwnerFor(std::string_view user) {
  using paxos::detail::kOwnerDigestBits;
  return paxos::detail::SessionOwner(paxos::detail::kOwnerMark << kOwnerDigestBits |
                                     FirstWordOfSha256(user) >> (64 - kOwnerDigestBits));
}

Nonce OwnedNonce(paxos::detail::SessionOwner owner, const Nonce& drawn) {
  return {owner.value(), FirstWordOfSha256(Encode(drawn))};
}

}  // namespace paxos::net::detail
