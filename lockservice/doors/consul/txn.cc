// PUT /v1/txn, with the verbs for keys that need no session. It is one edit.
#include <utility>
#include <vector>

#include "lockservice/cluster_file/json_text.h"
#include "lockservice/doors/consul/entry.h"
#include "lockservice/doors/http/json_object.h"
#include "lockservice/text/encodings.h"

namespace lockservice::doors::consul {
namespace {

constexpr std::size_t kTxnOperationsMax = 64;

struct TxnOperation {
  std::string verb{};
  std::string key{};
  std::string value{};
  std::uint64_t flags = 0;
  std::uint64_t index = 0;
};

// Go writes all fields, and takes their names in any case.
bool ReadOperationField(const std::string& name, const boost::json::value& json, TxnOperation& to) {
  if (json.is_null()) return true;
  if (name == "flags" || name == "index") {
    boost::system::error_code error;
    (name == "flags" ? to.flags : to.index) = json.to_number<std::uint64_t>(error);
    return !error;
  }
  if (name != "verb" && name != "key" && name != "value") return true;
  if (!json.is_string()) return false;
  const std::string text(json.get_string().data(), json.get_string().size());
  const std::optional<std::string> bytes = name == "value" ? DecodeBase64(text) : text;
  (name == "verb" ? to.verb : name == "key" ? to.key : to.value) = bytes.value_or("");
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
        if (!ReadOperationField(name_of(field), field.value(), operation))
          return wrong(name_of(field) + " has the wrong type");
      }
    }
  }
  return operations;
}

// Empty: there is no such verb here. A transaction deletes no key that has a session.
std::vector<EditStep> StepsOf(const TxnOperation& asked) {
  const std::string& verb = asked.verb;
  const KeySpan span = verb.ends_with("-tree") ? KeySpan::OfPrefix(asked.key) : KeySpan{asked.key};
  const CompareKeys has_index{span, KeyField::kVersion, Relation::kEqual, asked.index};
  const CompareKeys exists{span, KeyField::kWrites, Relation::kGreater, 0};
  const CompareKeys is_free{span, KeyField::kLease, Relation::kEqual, 0};
  const PutKey put{.name = asked.key,
                   .bytes = asked.value,
                   .flags = asked.flags,
                   .shows = PutShows::kWrittenWithoutBytes};
  if (verb == "set") return {put};
  if (verb == "cas") return {has_index, put};
  if (verb == "get") return {exists, ListKeys{span}};
  if (verb == "get-tree") return {ListKeys{span}};
  if (verb == "check-index")
    return {exists, has_index, ListKeys{.span = span, .detail = KeyDetail::kWithoutBytes}};
  if (verb == "check-not-exists") return {CompareKeys{span}};
  if (verb == "delete" || verb == "delete-tree") return {is_free, DeleteKeys{span}};
  if (verb == "delete-cas") return {Branch{{exists}, 3}, has_index, is_free, DeleteKeys{span}};
  return {};
}

std::string WhyFailed(const TxnOperation& asked, const EditStep& step, EditFault fault) {
  const std::string key = "key \"" + asked.key + "\"";
  const auto* compare = std::get_if<CompareKeys>(&step);
  if (compare == nullptr || fault != EditFault::kUnmet) return key + ": " + Name(fault);
  if (compare->field == KeyField::kLease) return "failed to delete " + key + ", it has a session";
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

void RunTxn(const Call& call, const std::vector<TxnOperation>& operations) {
  EditKeys edit;
  std::vector<std::size_t> operation_of;  // by step
  for (std::size_t at = 0; at < operations.size(); ++at) {
    const std::vector<EditStep> steps = StepsOf(operations[at]);
    if (steps.empty())
      return call.RefuseUnoffered("A transaction only sets, gets, checks and deletes keys");
    edit.steps.insert(edit.steps.end(), steps.begin(), steps.end());
    operation_of.resize(edit.steps.size(), at);
  }
  call.Edit(edit, {}, [call, operations, edit, operation_of](const Edited& edited) {
    // The sessions of keys are looked up in this server's own state.
    if (edited.fault == EditFault::kNone)
      return call.WaitFor(edited.version, [call, edited] { AnswerResults(call, edited); });
    const std::size_t at = operation_of.at(edited.failed_step);
    http::JsonObject error;
    error.Number("OpIndex", at);
    error.Text("What", WhyFailed(operations[at], edit.steps[edited.failed_step], edited.fault));
    call.Reply(
        {409, http::JsonObject().Json("Results", "null").List("Errors", {error.Close()}).Close()});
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
  call.WithKeys([call, operations = *std::move(operations)](bool has_keys) {
    has_keys ? RunTxn(call, operations) : call.RefuseBeforeUpgrade();
  });
}

}  // namespace lockservice::doors::consul
