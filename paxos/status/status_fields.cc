#include "paxos/status/status_fields.h"

#include <map>
#include <utility>

namespace paxos {
namespace {

struct StatusField {
  std::uint32_t tag = 0;
  const char* name = "";
  // Of a metric. Without these, it is none.
  const char* type = nullptr;
  const char* help = nullptr;
};

// A tag keeps its name and its type for good, so a struct that grows needs a further row.
template <class Status, class Each>
void ForEachStatusField(Status& s, const Each& each) {
  constexpr const char* kGauge = "gauge";
  constexpr const char* kCounter = "counter";
  each({1, "node"}, s.node);
  each({2, "role"}, s.role);
  each({3, "leader"}, s.leader);
  each({4, "promised"}, s.promised);
  each({5, "chosen"}, s.chosen);
  each({6, "applied"}, s.applied);
  each({7, "durable"}, s.durable);
  each({8, "log_bytes", kGauge, "Size of the log."}, s.log_bytes);
  each({9, "failure"}, s.failure);
  each({10, "name"}, s.health.name);
  each({11, "peers"}, s.health.peers);
  each({12, "log_limit_bytes", kGauge, "Size at which the log is full."}, s.health.log_bytes_max);
  each({13, "disk_backlog_batches", kGauge, "Writes that the disk has not finished."},
       s.health.disk_batches);
  each({14, "disk_backlog_bytes", kGauge, "Size of the writes that the disk has not finished."},
       s.health.disk_bytes);
  each({15, "disk_wait_seconds", kGauge, "For how long the disk has finished none of its writes."},
       s.health.disk_wait);
  each({16, "replies_differ_at"}, s.health.replies_differ_at);
  each({17, "no_progress"}, s.health.no_progress);
  each({18, "verdict"}, s.verdict);
  each({19, "causes"}, s.verdict.causes);
  each({20, "read_lease_seconds", kGauge, "The read lease that this server grants; 0 if none."},
       s.read_lease.granted);
  each({21, "read_lease_held", kGauge,
        "1 if this server leads, and answers reads without asking the others."},
       s.read_lease.is_held);
  each({22, "read_lease_reads_total", kCounter,
        "Reads that this server has answered by its read lease, for others too."},
       s.read_lease.reads);
  each({23, "disk_damage_total", kCounter, "Times that the log or the snapshot was found damaged."},
       s.damage.found);
  each({24, "last_damage"}, s.damage.last);
  each({25, "disk_damaged", kGauge, "1 until what is damaged has been replaced."},
       s.damage.is_open);
  each({26, "disk_healing", kGauge,
        "1 while this server does not vote, and asks its peers for what its disk has lost."},
       s.damage.is_fetched);
  each({27, "compared_slot", kGauge, "Where states were compared last."}, s.comparison.slot);
  each({28, "compared_members"}, s.comparison.members);
  each({29, "backlog_commands", kGauge, "Chosen commands that wait to be applied."},
       s.backlog.commands);
  each({30, "backlog_bytes", kGauge, "Size of what waits to be applied."}, s.backlog.bytes);
  each({31, "backlog_wait_seconds", kGauge,
        "How long the oldest chosen command has waited to be applied."},
       s.backlog.wait);
  each({32, "applied_index", kGauge, "The last command that was applied."}, s.applied_index);
  each({33, "state_age_seconds", kGauge, "Time since a quorum confirmed this server's state."},
       s.state_age);
  each({34, "certificate_left_seconds", kGauge, "Time until this server's certificate expires."},
       s.certificate_left);
  each({35, "machine_level", kGauge, "The machine level that is in force."}, s.machine_level);
  each({36, "supported_machine_level", kGauge, "The machine level of this server's program."},
       s.supported_machine_level);
  each({37, "level_held", kGauge, "1 while an operator holds the machine level."}, s.is_level_held);
}

// ---- a value as JSON

template <class T>
std::string JsonOfField(const T& value) {
  return ToJson(value);
}

std::string JsonOfField(Duration time) {
  constexpr std::int64_t kPerSecond = 1'000'000'000;
  const std::int64_t size = std::chrono::abs(time) / std::chrono::nanoseconds{1};
  std::string fraction = std::to_string(kPerSecond + size % kPerSecond).replace(0, 1, ".");
  fraction.erase(fraction.find_last_not_of('0') + 1);
  return (time < Duration{} ? "-" : "") + std::to_string(size / kPerSecond) +
         (fraction.size() > 1 ? fraction : "");
}

std::string JsonOfField(const std::optional<Duration>& time) {
  return time ? JsonOfField(*time) : "null";
}

}  // namespace

std::string StatusToJson(const NodeStatus& status) {
  std::string json;
  ForEachStatusField(status, [&](const StatusField& field, const auto& value) {
    if (status.unknown.contains(field.name)) return;
    json.append(json.empty() ? "\"" : ",\"").append(field.name).append("\":");
    json += JsonOfField(value);
  });
  return "{" + json + "}";
}

std::string StatusToText(const NodeStatus& status) {
  std::string text;
  ForEachStatusField(status, [&](const StatusField& field, const auto& value) {
    text.append(field.name).append(": ");
    text += (status.unknown.contains(field.name) ? "unknown" : JsonOfField(value)) + "\n";
  });
  return text;
}

std::vector<detail::Figure> detail::FiguresOf(const NodeStatus& status) {
  std::vector<Figure> figures;
  ForEachStatusField(status, [&]<class T>(const StatusField& field, const T& value) {
    if (field.type == nullptr || status.unknown.contains(field.name)) return;
    std::string digits = JsonOfField(value);
    if constexpr (std::is_same_v<T, bool>) digits = value ? "1" : "0";
    if (digits != "null") figures.push_back({field.name, field.type, field.help, digits});
  });
  return figures;
}

using FieldsByTag = std::map<std::uint32_t, std::string>;

std::string detail::EncodeFields(const NodeStatus& status) {
  FieldsByTag fields;
  ForEachStatusField(status, [&](const StatusField& field, const auto& value) {
    if (!status.unknown.contains(field.name)) fields[field.tag] = Encode(value);
  });
  return Encode(fields);
}

NodeStatus detail::DecodeFields(std::string_view bytes) {
  const FieldsByTag fields = Decode<FieldsByTag>(bytes).value_or(FieldsByTag{});
  NodeStatus status;
  ForEachStatusField(status, [&]<class T>(const StatusField& field, T& value) {
    const auto found = fields.find(field.tag);
    // No value has no bytes.
    if (Result<T> read = Decode<T>(found != fields.end() ? found->second : ""))
      value = *std::move(read);
    else
      status.unknown.insert(field.name);
  });
  return status;
}

}  // namespace paxos
