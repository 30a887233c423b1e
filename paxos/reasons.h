// Why something was refused, as a number. Programs decide by that number, and never by the sentence
// beside it.
//
// Releases up to 0.5 send only the sentence, and their clients read it. reasons.cc has the one
// table of those sentences, and is the only place that looks at them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>

#include "paxos/codec/archive.h"
#include "quorate/result.h"

namespace paxos::detail {

// From this version of a description on, a refusal has its reason and a verdict its causes. A
// server uses it only for a client that has said in the group of its frames that it reads it.
inline constexpr unsigned kReasonsVersion = kFormatVersion + 11;

// What a sentence was said in.
enum class Said : std::uint8_t {
  kRefusal,       // Refused, and the refusal of a backup
  kChange,        // ChangeAnswer
  kCondemnation,  // the file `condemned`
};

// `stated`, if the sender has stated one. Otherwise what a released sender means by `words`.
ErrorReason ReasonOr(std::optional<ErrorReason> stated, Said in, std::string_view words);
// Whether the next step in a verdict of release 0.5 is the repair of a fork.
bool IsReleasedAdviceOnFork(std::string_view next_step);

// For a `message` with a member `reason` and a function ReasonOf. A number is sent in any case.
template <class Archive, class Message>
void SerializeReason(Archive& ar, Message& message, unsigned version) {
  if (version < kReasonsVersion) return;
  constexpr bool kReads = std::is_same_v<Archive, BinaryReader>;
  auto number = static_cast<std::uint8_t>(kReads ? ErrorReason{} : ReasonOf(message));
  ar& Named("reason", number);
  if constexpr (kReads) message.reason = ErrorReason{number};
}

// For a T that has in its end all that kReasonsVersion adds, if that is there.
template <class T>
Result<T> DecodeWithReasons(std::string_view bytes) {
  Result<T> newer = Decode<T>(bytes, kReasonsVersion);
  if (newer) return newer;
  return Decode<T>(bytes);
}

}  // namespace paxos::detail
