#include "storage/identity.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "paxos/codec/crc32c.h"
#include "paxos/options.h"

namespace paxos::storage {
namespace {

constexpr std::string_view kTitle = "quorate data directory, format ";
constexpr std::uint32_t kNewestFormat = kTermsFormat;

std::string Hexadecimal(std::uint32_t number) {
  std::string digits;
  for (int shift = 28; shift >= 0; shift -= 4) digits += "0123456789abcdef"[(number >> shift) & 15];
  return digits;
}

// Cuts the next line off `text` if it begins with `label`; what follows the label.
Result<std::string_view> TakeLine(std::string_view label, std::string_view* text) {
  const std::size_t end = text->find('\n');
  const std::string_view line = text->substr(0, end);
  if (end == std::string_view::npos || !line.starts_with(label)) {
    return Status(ErrorCode::kDamaged, "no line \"" + std::string(label) + "...\"");
  }
  text->remove_prefix(end + 1);
  return line.substr(label.size());
}

// The number, or 0, which is nobody's.
std::uint64_t ToNumber(std::string_view digits) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return error == std::errc{} && end == digits.data() + digits.size() ? number : 0;
}

std::string WithoutChecksum(const Identity& identity) {
  const bool has_lease = identity.read_lease > Duration{};
  const bool has_share = identity.journal_share != 0;
  std::string text = std::string(kTitle) +
                     std::to_string(std::max({has_lease ? kReadLeaseFormat : 0,
                                              has_share ? kInstanceFormat : 0, identity.format})) +
                     "\ncluster " + ShortText(identity.cluster) + "\nnode " +
                     ShortText(identity.node) + "\nname " + identity.name + "\ngenesis " +
                     ShortText(identity.genesis) + "\n";
  const std::string format = std::to_string(identity.format) + "\n";
  if (has_lease)
    text += "read lease " + std::to_string(identity.read_lease.count()) + "\notherwise format " +
            format;
  if (has_share)
    text +=
        "journal share " + std::to_string(identity.journal_share) + "\nwithout it format " + format;
  return text;
}

// The two lines that format 4 has more.
Status TakeReadLease(std::string_view* text, Identity* identity) {
  const auto lease = TakeLine("read lease ", text);
  if (!lease) return lease.error();
  const auto otherwise = TakeLine("otherwise format ", text);
  if (!otherwise) return otherwise.error();
  const std::uint64_t nanoseconds = ToNumber(*lease);
  const std::uint64_t format = ToNumber(*otherwise);
  if (nanoseconds == 0 || nanoseconds > static_cast<std::uint64_t>(kReadLeaseMax.count()))
    return {ErrorCode::kDamaged, "no read lease is that long"};
  if (format == 0 || format == kReadLeaseFormat || format > kNewestFormat)
    return {ErrorCode::kDamaged, "no such format besides the read lease"};
  identity->read_lease = Duration{static_cast<std::int64_t>(nanoseconds)};
  identity->format = static_cast<std::uint32_t>(format);
  return Status::Ok();
}

Status TakeJournalShare(std::string_view* text, Identity* identity) {
  identity->journal_share = ToNumber(TakeLine("journal share ", text).value_or(""));
  const std::uint64_t format = ToNumber(TakeLine("without it format ", text).value_or(""));
  if (format == 0 || format == kReadLeaseFormat || format > kNewestFormat)
    return {ErrorCode::kDamaged, "no such format besides the journal"};
  identity->format = static_cast<std::uint32_t>(format);
  return Status::Ok();
}

std::string ChecksumLine(std::string_view lines) {
  return "checksum " + Hexadecimal(Crc32c(lines)) + "\n";
}

bool EndsInItsChecksum(std::string_view text) {
  const std::size_t size = ChecksumLine("").size();
  return text.size() > size &&
         text.substr(text.size() - size) == ChecksumLine(text.substr(0, text.size() - size));
}

}  // namespace

std::string ShortText(const Identity& identity) {
  return "node " + ShortText(identity.node) + " (" + identity.name + ") of cluster " +
         ShortText(identity.cluster);
}

std::string ToFileText(const Identity& identity) {
  const std::string text = WithoutChecksum(identity);
  return text + ChecksumLine(text);
}

Result<Identity> ParseIdentity(std::string_view text) {
  if (!EndsInItsChecksum(text)) return Status(ErrorCode::kDamaged, "checksum mismatch");
  std::string_view rest = text;
  const auto format = TakeLine(kTitle, &rest);
  if (!format) return format.error();
  const std::uint64_t number = ToNumber(*format);
  if (number == 0 || number > kNewestFormat) {
    return Status(ErrorCode::kForeign, "format " + std::string(*format) +
                                           ", this program knows 1 to " +
                                           std::to_string(kNewestFormat));
  }
  const auto cluster = TakeLine("cluster ", &rest);
  if (!cluster) return cluster.error();
  const auto node = TakeLine("node ", &rest);
  if (!node) return node.error();
  const auto name = TakeLine("name ", &rest);
  if (!name) return name.error();
  const auto genesis = TakeLine("genesis ", &rest);
  if (!genesis) return genesis.error();
  Identity identity{ClusterId{ToNumber(*cluster)}, NodeId{ToNumber(*node)}, std::string(*name),
                    GenesisDigest{ToNumber(*genesis)}, static_cast<std::uint32_t>(number)};
  if (number == kReadLeaseFormat || rest.starts_with("read lease ")) {
    if (Status taken = TakeReadLease(&rest, &identity); !taken.ok()) return taken;
  }
  if (rest.starts_with("journal share ")) {
    if (Status taken = TakeJournalShare(&rest, &identity); !taken.ok()) return taken;
  }
  if (ToFileText(identity) != text) return Status(ErrorCode::kDamaged, "not as it is written");
  return identity;
}

}  // namespace paxos::storage
