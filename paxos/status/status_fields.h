// A NodeStatus as a list of named fields. status_fields.cc has the one table of them, from which
// come the wire, the text, the JSON and the metrics. So a new field is a member of NodeStatus and a
// row there.
//
// On the wire, each field has a tag. A reader skips the tags that it does not know, and notes in
// NodeStatus::unknown the fields that have not come.
//
// Only a host's summary is written by hand, since each of its figures needs its own rule for many
// groups.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "paxos/core/reasons.h"
#include "paxos/node_status.h"

namespace paxos {

// One object with all fields that are known. Times are in seconds if a name ends so, and otherwise
// in nanoseconds.
std::string StatusToJson(const NodeStatus& status);
// A line for each field, as "log_bytes: 5120" or "backlog_bytes: unknown".
std::string StatusToText(const NodeStatus& status);

namespace detail {

// A field that is one number, and so a metric of that name.
struct Figure {
  const char* name = "";
  const char* type = "";  // "gauge" or "counter"
  const char* help = "";
  std::string digits{};
};
// Those that are known, and have a value.
std::vector<Figure> FiguresOf(const NodeStatus& status);

std::string EncodeFields(const NodeStatus& status);
// A field that cannot be read is unknown. Without the bytes of a list of fields, all are.
NodeStatus DecodeFields(std::string_view bytes);

// In a description: nothing before kReasonsVersion.
template <class Archive>
void SerializeFields(Archive& ar, std::optional<NodeStatus>& status, unsigned version) {
  if (version < kReasonsVersion) return;
  constexpr bool kReads = std::is_same_v<Archive, BinaryReader>;
  std::string bytes = status && !kReads ? EncodeFields(*status) : "";
  ar& Named("fields", bytes);
  if constexpr (kReads) status = bytes.empty() ? std::nullopt : std::optional(DecodeFields(bytes));
}

}  // namespace detail
}  // namespace paxos
