// The messages of etcd's v3 API, as far as the door reads or writes them. Each has one table of its
// fields, by which json_form.h and proto_form.h read and write it:
//
//   f(its number in protobuf, its name in JSON, the member)
//
// A std::string is bytes, and a Text is a string.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockservice::doors::etcd {

// ---- of a request
inline constexpr std::size_t kBodyBytesMax = 256 * 1024;
inline constexpr std::size_t kListItemsMax = 128;  // as in etcd's transactions
inline constexpr std::size_t kInnerMessagesMax = 4096;
inline constexpr int kNestingMax = 20;

struct Text {
  std::string text{};
};

struct NoFields {
  static void Fields(auto& /*m*/, auto& /*f*/) {}
};

struct Header {
  std::uint64_t cluster_id = 0;
  std::uint64_t member_id = 0;
  std::int64_t revision = 0;
  std::uint64_t raft_term = 0;
  static void Fields(auto& m, auto& f) {
    f(1, "cluster_id", m.cluster_id);
    f(2, "member_id", m.member_id);
    f(3, "revision", m.revision);
    f(4, "raft_term", m.raft_term);
  }
};

struct BareResponse {
  Header header{};
  static void Fields(auto& m, auto& f) { f(1, "header", m.header); }
};

// ---- keys -----------------------------------------------------------------------------------

// The items of a long list, which were encoded beforehand and in pieces (Call::Encode). They stand
// in place of the list, and only writers know of them.
struct EncodedItems {
  std::string bytes{};
  static void Field(auto& f, std::string_view name, const EncodedItems& items) {
    if constexpr (requires { f.Append(name, items); }) f.Append(name, items);
  }
};

struct KeyValue {
  std::string key{};
  std::int64_t create_revision = 0;
  std::int64_t mod_revision = 0;
  std::int64_t version = 0;
  std::string value{};
  std::int64_t lease = 0;
  static void Fields(auto& m, auto& f) {
    f(1, "key", m.key);
    f(2, "create_revision", m.create_revision);
    f(3, "mod_revision", m.mod_revision);
    f(4, "version", m.version);
    f(5, "value", m.value);
    f(6, "lease", m.lease);
  }
};

enum class SortOrder : std::uint8_t { kNone, kAscend, kDescend };
constexpr auto NamesOf(SortOrder /*any*/) { return std::array{"NONE", "ASCEND", "DESCEND"}; }

enum class SortTarget : std::uint8_t { kKey, kVersion, kCreate, kMod, kValue };
constexpr auto NamesOf(SortTarget /*any*/) {
  return std::array{"KEY", "VERSION", "CREATE", "MOD", "VALUE"};
}

struct RangeRequest {
  std::string key{};
  std::string range_end{};
  std::int64_t limit = 0;
  std::int64_t revision = 0;
  SortOrder sort_order{};
  SortTarget sort_target{};
  bool keys_only = false;
  bool count_only = false;
  std::int64_t min_mod_revision = 0;
  std::int64_t max_mod_revision = 0;
  std::int64_t min_create_revision = 0;
  std::int64_t max_create_revision = 0;
  static void Fields(auto& m, auto& f) {
    f(1, "key", m.key);
    f(2, "range_end", m.range_end);
    f(3, "limit", m.limit);
    f(4, "revision", m.revision);
    f(5, "sort_order", m.sort_order);
    f(6, "sort_target", m.sort_target);
    f(8, "keys_only", m.keys_only);
    f(9, "count_only", m.count_only);
    f(10, "min_mod_revision", m.min_mod_revision);
    f(11, "max_mod_revision", m.max_mod_revision);
    f(12, "min_create_revision", m.min_create_revision);
    f(13, "max_create_revision", m.max_create_revision);
  }
};

struct RangeResponse {
  Header header{};
  std::vector<KeyValue> kvs{};
  bool more = false;
  std::int64_t count = 0;
  EncodedItems encoded{};
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "kvs", m.kvs);
    EncodedItems::Field(f, "kvs", m.encoded);
    f(3, "more", m.more);
    f(4, "count", m.count);
  }
};

struct PutRequest {
  std::string key{};
  std::string value{};
  std::int64_t lease = 0;
  bool prev_kv = false;
  bool ignore_value = false;
  bool ignore_lease = false;
  static void Fields(auto& m, auto& f) {
    f(1, "key", m.key);
    f(2, "value", m.value);
    f(3, "lease", m.lease);
    f(4, "prev_kv", m.prev_kv);
    f(5, "ignore_value", m.ignore_value);
    f(6, "ignore_lease", m.ignore_lease);
  }
};

struct PutResponse {
  Header header{};
  std::optional<KeyValue> prev_kv{};
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "prev_kv", m.prev_kv);
  }
};

struct DeleteRequest {
  std::string key{};
  std::string range_end{};
  bool prev_kv = false;
  static void Fields(auto& m, auto& f) {
    f(1, "key", m.key);
    f(2, "range_end", m.range_end);
    f(3, "prev_kv", m.prev_kv);
  }
};

struct DeleteResponse {
  Header header{};
  std::int64_t deleted = 0;
  std::vector<KeyValue> prev_kvs{};
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "deleted", m.deleted);
    f(3, "prev_kvs", m.prev_kvs);
  }
};

enum class CompareResult : std::uint8_t { kEqual, kGreater, kLess, kNotEqual };
constexpr auto NamesOf(CompareResult /*any*/) {
  return std::array{"EQUAL", "GREATER", "LESS", "NOT_EQUAL"};
}

enum class CompareTarget : std::uint8_t { kVersion, kCreate, kMod, kValue, kLease };
constexpr auto NamesOf(CompareTarget /*any*/) {
  return std::array{"VERSION", "CREATE", "MOD", "VALUE", "LEASE"};
}

struct Compare {
  CompareResult result{};
  CompareTarget target{};
  std::string key{};
  std::int64_t version = 0;
  std::int64_t create_revision = 0;
  std::int64_t mod_revision = 0;
  std::string value{};
  std::int64_t lease = 0;
  std::string range_end{};
  static void Fields(auto& m, auto& f) {
    f(1, "result", m.result);
    f(2, "target", m.target);
    f(3, "key", m.key);
    f(4, "version", m.version);
    f(5, "create_revision", m.create_revision);
    f(6, "mod_revision", m.mod_revision);
    f(7, "value", m.value);
    f(8, "lease", m.lease);
    f(64, "range_end", m.range_end);
  }
};

struct TxnRequest;
struct TxnResponse;

// One of the four is set.
struct RequestOp {
  std::optional<RangeRequest> range{};
  std::optional<PutRequest> put{};
  std::optional<DeleteRequest> deletion{};
  std::shared_ptr<TxnRequest> txn{};
  static void Fields(auto& m, auto& f) {
    f(1, "request_range", m.range);
    f(2, "request_put", m.put);
    f(3, "request_delete_range", m.deletion);
    f(4, "request_txn", m.txn);
  }
};

struct ResponseOp {
  std::optional<RangeResponse> range{};
  std::optional<PutResponse> put{};
  std::optional<DeleteResponse> deletion{};
  std::shared_ptr<TxnResponse> txn{};
  static void Fields(auto& m, auto& f) {
    f(1, "response_range", m.range);
    f(2, "response_put", m.put);
    f(3, "response_delete_range", m.deletion);
    f(4, "response_txn", m.txn);
  }
};

struct TxnRequest {
  std::vector<Compare> compare{};
  std::vector<RequestOp> success{};
  std::vector<RequestOp> failure{};
  static void Fields(auto& m, auto& f) {
    f(1, "compare", m.compare);
    f(2, "success", m.success);
    f(3, "failure", m.failure);
  }
};

struct TxnResponse {
  Header header{};
  bool succeeded = false;
  std::vector<ResponseOp> responses{};
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "succeeded", m.succeeded);
    f(3, "responses", m.responses);
  }
};

// ---- watches --------------------------------------------------------------------------------

enum class WatchFilter : std::uint8_t { kNoPut, kNoDelete };
constexpr auto NamesOf(WatchFilter /*any*/) { return std::array{"NOPUT", "NODELETE"}; }

struct WatchCreation {
  std::string key{};
  std::string range_end{};
  std::int64_t start_revision = 0;
  bool progress_notify = false;
  std::vector<WatchFilter> filters{};
  bool prev_kv = false;
  std::int64_t watch_id = 0;
  static void Fields(auto& m, auto& f) {
    f(1, "key", m.key);
    f(2, "range_end", m.range_end);
    f(3, "start_revision", m.start_revision);
    f(4, "progress_notify", m.progress_notify);
    f(5, "filters", m.filters);
    f(6, "prev_kv", m.prev_kv);
    f(7, "watch_id", m.watch_id);
  }
};

struct WatchCancellation {
  std::int64_t watch_id = 0;
  static void Fields(auto& m, auto& f) { f(1, "watch_id", m.watch_id); }
};

struct WatchRequest {
  std::optional<WatchCreation> create{};
  std::optional<WatchCancellation> cancel{};
  std::optional<NoFields> progress{};
  static void Fields(auto& m, auto& f) {
    f(1, "create_request", m.create);
    f(2, "cancel_request", m.cancel);
    f(3, "progress_request", m.progress);
  }
};

enum class EventType : std::uint8_t { kPut, kDelete };
constexpr auto NamesOf(EventType /*any*/) { return std::array{"PUT", "DELETE"}; }

struct WatchEvent {
  EventType type{};
  KeyValue kv{};
  std::optional<KeyValue> prev_kv{};
  static void Fields(auto& m, auto& f) {
    f(1, "type", m.type);
    f(2, "kv", m.kv);
    f(3, "prev_kv", m.prev_kv);
  }
};

struct WatchResponse {
  Header header{};
  std::int64_t watch_id = 0;
  bool created = false;
  bool canceled = false;
  std::int64_t compact_revision = 0;
  Text cancel_reason{};
  std::vector<WatchEvent> events{};
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "watch_id", m.watch_id);
    f(3, "created", m.created);
    f(4, "canceled", m.canceled);
    f(5, "compact_revision", m.compact_revision);
    f(6, "cancel_reason", m.cancel_reason);
    f(11, "events", m.events);
  }
};

// ---- leases ---------------------------------------------------------------------------------

struct GrantRequest {
  std::int64_t ttl = 0;
  std::int64_t id = 0;
  static void Fields(auto& m, auto& f) {
    f(1, "TTL", m.ttl);
    f(2, "ID", m.id);
  }
};

// Only a request for the time to live has `keys`.
struct OneLease {
  std::int64_t id = 0;
  bool keys = false;
  static void Fields(auto& m, auto& f) {
    f(1, "ID", m.id);
    f(2, "keys", m.keys);
  }
};

// Likewise the last two.
struct LeaseResponse {
  Header header{};
  std::int64_t id = 0;
  std::int64_t ttl = 0;
  std::int64_t granted_ttl = 0;
  std::vector<std::string> keys{};
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "ID", m.id);
    f(3, "TTL", m.ttl);
    f(4, "grantedTTL", m.granted_ttl);
    f(5, "keys", m.keys);
  }
};

struct LeasesResponse {
  Header header{};
  std::vector<OneLease> leases{};
  EncodedItems encoded{};
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "leases", m.leases);
    EncodedItems::Field(f, "leases", m.encoded);
  }
};

// ---- locks and elections --------------------------------------------------------------------

// Only a campaign has a value, and a request for the leader has only the name.
struct LockRequest {
  std::string name{};
  std::int64_t lease = 0;
  std::string value{};
  static void Fields(auto& m, auto& f) {
    f(1, "name", m.name);
    f(2, "lease", m.lease);
    f(3, "value", m.value);
  }
};

struct LockResponse {
  Header header{};
  std::string key{};
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "key", m.key);
  }
};

struct UnlockRequest {
  std::string key{};
  static void Fields(auto& m, auto& f) { f(1, "key", m.key); }
};

struct LeaderKey {
  std::string name{};
  std::string key{};
  std::int64_t rev = 0;
  std::int64_t lease = 0;
  static void Fields(auto& m, auto& f) {
    f(1, "name", m.name);
    f(2, "key", m.key);
    f(3, "rev", m.rev);
    f(4, "lease", m.lease);
  }
};

struct CampaignResponse {
  Header header{};
  LeaderKey leader{};
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "leader", m.leader);
  }
};

// A resignation has no value.
struct Proclamation {
  std::optional<LeaderKey> leader{};
  std::string value{};
  static void Fields(auto& m, auto& f) {
    f(1, "leader", m.leader);
    f(2, "value", m.value);
  }
};

struct LeaderResponse {
  Header header{};
  KeyValue kv{};
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "kv", m.kv);
  }
};

// ---- the cluster ----------------------------------------------------------------------------

struct ListedMember {
  std::uint64_t id = 0;
  Text name{};
  std::vector<Text> peer_urls{};
  std::vector<Text> client_urls{};
  bool is_learner = false;
  static void Fields(auto& m, auto& f) {
    f(1, "ID", m.id);
    f(2, "name", m.name);
    f(3, "peerURLs", m.peer_urls);
    f(4, "clientURLs", m.client_urls);
    f(5, "isLearner", m.is_learner);
  }
};

struct MembersResponse {
  Header header{};
  std::vector<ListedMember> members{};
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "members", m.members);
  }
};

struct StatusResponse {
  Header header{};
  Text version{};
  std::uint64_t db_size = 0;
  std::uint64_t leader = 0;
  std::uint64_t raft_index = 0;
  std::uint64_t raft_term = 0;
  std::uint64_t raft_applied_index = 0;
  std::vector<Text> errors{};
  bool is_learner = false;
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "version", m.version);
    f(3, "dbSize", m.db_size);
    f(4, "leader", m.leader);
    f(5, "raftIndex", m.raft_index);
    f(6, "raftTerm", m.raft_term);
    f(7, "raftAppliedIndex", m.raft_applied_index);
    f(8, "errors", m.errors);
    f(10, "isLearner", m.is_learner);
  }
};

enum class AlarmAction : std::uint8_t { kGet, kActivate, kDeactivate };
constexpr auto NamesOf(AlarmAction /*any*/) { return std::array{"GET", "ACTIVATE", "DEACTIVATE"}; }

struct AlarmRequest {
  AlarmAction action{};
  static void Fields(auto& m, auto& f) { f(1, "action", m.action); }
};

struct AuthenticateRequest {
  Text name{};
  Text password{};
  static void Fields(auto& m, auto& f) {
    f(1, "name", m.name);
    f(2, "password", m.password);
  }
};

struct AuthenticateResponse {
  Header header{};
  Text token{};
  static void Fields(auto& m, auto& f) {
    f(1, "header", m.header);
    f(2, "token", m.token);
  }
};

// ---- gRPC's own health service

struct HealthRequest {
  Text service{};  // empty: the whole server
  static void Fields(auto& m, auto& f) { f(1, "service", m.service); }
};

struct HealthResponse {
  static constexpr std::uint64_t kServing = 1;
  static constexpr std::uint64_t kUnknownService = 3;
  std::uint64_t status = 0;
  static void Fields(auto& m, auto& f) { f(1, "status", m.status); }
};

}  // namespace lockservice::doors::etcd
