// PUT /v1/txn, with the verbs for keys. It is one edit.
#include <span>
#include <utility>
#include <vector>

#include "lockservice/cluster_file/json_text.h"
#include "lockservice/doors/consul/entry.h"
#include "lockservice/doors/encodings.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::consul {
namespace {

constexpr std::size_t kTxnOperationsMax = 64;

struct TxnOperation {
  std::string verb{};
  std::string key{};
  std::string value{};
  std::uint64_t flags = 0;
  std::uint64_t index = 0;
  std::string session{};

  [[nodiscard]] KeySpan span() const {
    return verb.ends_with("-tree") ? KeySpan::OfPrefix(key) : KeySpan{key};
  }
  [[nodiscard]] bool needs_session() const {
    return verb == "lock" || verb == "unlock" || verb == "check-session";
  }
};

// Go writes all fields, and takes their names in any case.
bool ReadOperationField(const std::string& name, const boost::json::value& json, TxnOperation& to) {
  if (json.is_null()) return true;
  if (name == "flags" || name == "index") {
    boost::system::error_code error;
    (name == "flags" ? to.flags : to.index) = json.to_number<std::uint64_t>(error);
    return !error;
  }
  if (name != "verb" && name != "key" && name != "value" && name != "session") return true;
  if (!json.is_string()) return false;
  const std::string text(json.get_string().data(), json.get_string().size());
  const std::optional<std::string> bytes = name == "value" ? DecodeBase64(text) : text;
  (name == "verb"      ? to.verb
   : name == "key"     ? to.key
   : name == "session" ? to.session
                       : to.value) = bytes.value_or("");
  return bytes.has_value();
}

// One that is not about a key has no verb.
paxos::Result<std::vector<TxnOperation>> ParseTxn(std::string_view body) {
  const auto wrong = [](const std::string& why) {
    return paxos::Status(paxos::ErrorCode::kInvalidArgument, "Failed to parse body: " + why);
  };
  const auto name_of = [](const auto& field) {
    return http::LowerCase({field.key().data(), field.key().size()});
  };
  const paxos::Result<boost::json::value> json = lockservice::detail::ParseStrictJson(body);
  if (!json.has_value()) return wrong(json.error().message());
  if (!json->is_array()) return wrong("it must be a list of operations");
  std::vector<TxnOperation> operations;
  for (const boost::json::value& item : json->get_array()) {
    if (!item.is_object()) return wrong("an operation must be an object");
    TxnOperation& operation = operations.emplace_back();
    for (const auto& kind : item.get_object()) {
      if (name_of(kind) != "kv" || !kind.value().is_object()) continue;
      for (const auto& field : kind.value().get_object()) {
        const bool names_keys = name_of(field) == "namespace" || name_of(field) == "partition";
        if (const auto* text = field.value().if_string();
            names_keys && text != nullptr && !text->empty() && *text != "default")
          return wrong("Quorate has no " + name_of(field) + " other than default");
        if (!ReadOperationField(name_of(field), field.value(), operation))
          return wrong(name_of(field) + " has the wrong type");
      }
    }
  }
  return operations;
}

// None: it has ended or is lost.
std::optional<FoundSession> LiveSession(const Call& call, const std::string& id) {
  const std::optional<SessionUuid> uuid = SessionUuid::Parse(id);
  const leasing::Sight sight = uuid ? call.GlanceAtSession(uuid->lease) : leasing::Sight{};
  return uuid && !sight.IsLost() ? SessionIn(sight, *uuid) : std::nullopt;
}

// Whether the key exists after these operations. None: they leave it alone.
std::optional<bool> ExistsAfter(std::span<const TxnOperation> earlier, const std::string& key) {
  std::optional<bool> exists;
  for (const TxnOperation& each : earlier) {
    if (!each.span().Contains(key)) continue;
    if (each.verb == "set" || each.verb == "cas" || each.verb == "lock") exists = true;
    if (each.verb.starts_with("delete")) exists = false;
  }
  return exists;
}

std::vector<EditStep> StepsWithSession(const Call& call, const TxnOperation& asked, PutKey put,
                                       std::span<const TxnOperation> earlier) {
  const KeySpan span = asked.span();
  const std::optional<FoundSession> found = LiveSession(call, asked.session);
  const std::uint64_t nobody =
      asked.session.empty() && asked.verb == "check-session" ? 0 : UINT64_MAX;
  const CompareKeys holds{span, KeyField::kLease, Relation::kEqual,
                          found ? found->uuid.lease.value() : nobody};
  if (asked.verb == "lock") return {found ? EditStep(ClaimedBy(*found, std::move(put))) : holds};
  if (asked.verb == "check-session")
    return {CompareKeys{span, KeyField::kWrites, Relation::kGreater, 0}, holds,
            ListKeys{.span = span, .detail = KeyDetail::kWithoutBytes}};
  put.lease = LeaseId{};
  put.kind = KeyKind::kOutlivesLease;
  if (ExistsAfter(earlier, asked.key).has_value()) return {holds, put};
  // If it is held up, it must not free a later grant of the session.
  const KeyRecord* seen = call.feed().store.Find(KeySpace::kFlat, asked.key);
  return {holds,
          CompareKeys{span, KeyField::kToken, Relation::kEqual,
                      seen != nullptr ? seen->token.value() : 0},
          put};
}

// Empty: there is no such verb here.
std::vector<EditStep> StepsOf(const Call& call, const TxnOperation& asked,
                              std::span<const TxnOperation> earlier) {
  const std::string& verb = asked.verb;
  const KeySpan span = asked.span();
  const CompareKeys has_index{span, KeyField::kVersion, Relation::kEqual, asked.index};
  const CompareKeys exists{span, KeyField::kWrites, Relation::kGreater, 0};

  const PutKey put{.name = asked.key,
                   .bytes = asked.value,
                   .flags = asked.flags,
                   .shows = PutShows::kWrittenWithoutBytes};
  if (asked.needs_session()) return StepsWithSession(call, asked, put, earlier);
  if (verb == "set") return {put};
  if (verb == "cas") return {has_index, put};
  if (verb == "get") return {exists, ListKeys{span}};
  if (verb == "get-tree") return {ListKeys{span}};
  if (verb == "check-index")
    return {exists, has_index, ListKeys{.span = span, .detail = KeyDetail::kWithoutBytes}};
  if (verb == "check-not-exists") return {CompareKeys{span}};
  if (verb != "delete" && verb != "delete-tree" && verb != "delete-cas") return {};
  // A branch would not see the earlier operations.
  const std::optional<bool> is_there = ExistsAfter(earlier, asked.key);
  if (verb != "delete-cas" || is_there == false) return {DeleteKeys{span}};
  if (is_there.has_value()) return {has_index, DeleteKeys{span}};
  return {Branch{{exists}, 2}, has_index, DeleteKeys{span}};
}

std::string WhyFailed(const TxnOperation& asked, const EditStep& step, EditFault fault) {
  const std::string key = "key \"" + asked.key + "\"";
  const auto* compare = std::get_if<CompareKeys>(&step);
  const bool is_taken = fault == EditFault::kBusy || fault == EditFault::kOtherTenant;
  if (asked.verb == "lock" && is_taken) return "failed to lock " + key + ", lock is already held";
  if (compare == nullptr || fault != EditFault::kUnmet) return key + ": " + Name(fault);
  if (asked.verb == "lock")
    return asked.session.empty() ? "missing session" : "invalid session \"" + asked.session + '"';
  if (asked.verb == "unlock")
    return "failed to unlock " + key + ", lock isn't held, or is held by another session";
  if (asked.verb == "check-session") {
    return compare->field == KeyField::kLease
               ? "failed session check for " + key
               : "failed to check session, " + key + " doesn't exist";
  }
  if (compare->field == KeyField::kLease) return "failed to delete " + key + ", it has a session";
  if (compare->field == KeyField::kWrites && asked.verb == "check-index")
    return "failed to check index, " + key + " doesn't exist";
  if (compare->field == KeyField::kWrites)
    return key + (compare->relation == Relation::kEqual ? " exists" : " doesn't exist");
  if (asked.verb == "check-index") return "failed index check for " + key;
  return "failed to " + std::string(asked.verb == "cas" ? "set " : "delete ") + key +
         ", index is stale";
}

void AnswerResults(const Call& call, const Edited& edited) {
  std::vector<std::string> results;
  for (const StepResult& result : edited.results) {
    for (const KeyRecord& key : result.page.keys) {
      if (const std::optional<Entry> entry = EntryOf(call, key))
        results.push_back(http::JsonObject().Json("KV", entry->Json()).Close());
    }
  }
  call.Reply({.body = http::JsonObject().List("Results", results).Json("Errors", "null").Close()});
}

// The grant may be over by the time that this server has caught up.
void AnswerIfAlive(const Call& call, const Edited& edited, LeaseId lease) {
  call.WaitFor(edited.version, [=] {
    call.LookAt(lease, [=](const leasing::Sight& sight) {
      if (sight.IsLive(lease)) return AnswerResults(call, edited);
      call.Reply(Error(500, "The transaction is done, but its session has ended since"));
    });
  });
}

void RunTxn(const Call& call, const std::vector<TxnOperation>& operations) {
  EditKeys edit;
  LeaseId believed;
  std::vector<std::size_t> operation_of;  // by step
  for (std::size_t at = 0; at < operations.size(); ++at) {
    const TxnOperation& asked = operations[at];
    const std::vector<EditStep> steps = StepsOf(call, asked, std::span(operations).first(at));
    if (steps.empty())
      return call.RefuseUnoffered("A transaction only sets, gets, checks, locks and deletes keys");
    // With the session as its writer, the edit fails if that is broken by then.
    if (const auto found =
            asked.needs_session() ? LiveSession(call, asked.session) : std::nullopt) {
      const std::optional<LeaseFacts> lease = call.GlanceAtSession(found->uuid.lease).lease;
      if (lease && lease->tenant == call.exchange().caller().tenant()) edit.writer = lease->id;
      if (asked.verb == "lock") believed = found->uuid.lease;
    }
    edit.steps.insert(edit.steps.end(), steps.begin(), steps.end());
    operation_of.resize(edit.steps.size(), at);
  }
  EditAfterExpiry(
      call, edit, [call, operations, edit, operation_of, believed](const Edited& edited) {
        if (edited.fault == EditFault::kNone && believed != LeaseId{})
          return AnswerIfAlive(call, edited, believed);
        // The sessions of keys are looked up in this server's own state.
        if (edited.fault == EditFault::kNone)
          return call.WaitFor(edited.version, [call, edited] { AnswerResults(call, edited); });
        const std::size_t at = operation_of.at(edited.failed_step);
        http::JsonObject error;
        error.Number("OpIndex", at);
        error.Text("What", WhyFailed(operations[at], edit.steps[edited.failed_step], edited.fault));
        call.Reply(
            {409,
             http::JsonObject().Json("Results", "null").List("Errors", {error.Close()}).Close()});
      });
}

}  // namespace

void ServeTxn(const Call& call, const std::string& /*rest*/) {
  paxos::Result<std::vector<TxnOperation>> operations = ParseTxn(call.exchange().request().body);
  if (!operations.has_value()) return call.Fail(operations.error());
  if (operations->size() > kTxnOperationsMax) {
    return call.Reply(Error(413, "Transaction contains too many operations (" +
                                     std::to_string(operations->size()) + " > 64)"));
  }
  const bool looks = std::ranges::any_of(
      *operations, [](const TxnOperation& each) { return each.needs_session(); });
  const auto run = [call, all = *std::move(operations)] { RunTxn(call, all); };
  looks ? call.CatchUp(run) : run();
}

}  // namespace lockservice::doors::consul
