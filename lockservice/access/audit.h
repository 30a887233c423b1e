// The audit log: one line of JSON for each refusal, break, use of force, backup, reload and change
// of members, and if wanted for each take, release and write. docs/operate/security.md lists the
// fields.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "lockservice/objects/operation.h"
#include "quorate/result.h"

namespace lockservice {
namespace detail {
struct Force;
}  // namespace detail

// Texts may hold any bytes, and are cut if they are long.
struct AuditEntry {
  std::string user{};          // empty: anonymous, or not known
  std::optional<Door> door{};  // none: the server itself did it
  std::string remote{};
  std::string action{};
  std::vector<std::string> names{};
  std::string outcome{};
  // ---- left out of the line if empty or 0
  std::string reason{};        // that was given for a break
  std::string why{};           // it was refused, or failed
  paxos::SessionId session{};  // or lease
  Token token{};               // the fencing token of a grant
  std::uint64_t count = 0;     // of the refusals that this line stands for
};

// With the time of day, and without a line end.
std::string AuditLine(const AuditEntry& entry);

enum class AuditScope : std::uint8_t { kUsual, kAll };

class AuditLog {
 public:
  // `write` gets each line, and must not wait.
  AuditLog(AuditScope scope, std::function<void(std::string)> write)
      : scope_(scope), write_(std::move(write)) {}

  [[nodiscard]] AuditScope scope() const { return scope_; }

  void Record(const AuditEntry& entry) { write_(AuditLine(entry)); }
  // One line for each hold that has ended.
  void RecordForce(const detail::Force& force);
  // Between two calls of Summarize, only the first refusal for each user, door, host and action is
  // written, and only for a hundred of those. The others are counted.
  void RecordRefusal(AuditEntry entry);
  // Writes the counts, each with the last refusal that it counts. To be called every few seconds.
  void Summarize();

 private:
  using Kind = std::tuple<std::string, std::optional<Door>, std::string, std::string>;

  AuditScope scope_;
  std::function<void(std::string)> write_;
  std::map<Kind, AuditEntry> unwritten_;
  std::uint64_t unwritten_of_other_kinds_ = 0;
};

// A request whose line waits for its outcome. If it is destroyed before, the outcome is "unknown".
class AuditedCall {
 public:
  // `log` must outlive it.
  AuditedCall(AuditLog& log, AuditEntry entry) : log_(&log), entry_(std::move(entry)) {}
  ~AuditedCall() { End("unknown"); }
  AuditedCall(const AuditedCall&) = delete;
  AuditedCall& operator=(const AuditedCall&) = delete;

  void set_session(paxos::SessionId session) { entry_.session = session; }
  [[nodiscard]] paxos::SessionId session() const { return entry_.session; }
  void set_names(std::vector<std::string> names) { entry_.names = std::move(names); }
  // Otherwise a Leased without a lease and a count says that nothing was freed.
  void set_has_empty_reply() { has_empty_reply_ = true; }

  // The first of these writes the line. An error is one of doors/gateway.h.
  void End(const paxos::Result<OperationReply>& reply);
  void End(const char* outcome, std::string why = {});

 private:
  AuditLog* log_;  // null once the line is written
  AuditEntry entry_;
  bool has_empty_reply_ = false;
};

}  // namespace lockservice
