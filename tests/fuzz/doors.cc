// What the clients of the doors send. Each input goes to a door on an empty lock table, in reads
// whose size its first byte gives.
#include "tests/fuzz/target.h"
#include "tests/lockservice/doors/etcd/grpc_frames.h"
#include "tests/lockservice/doors/http/http_rig.h"
#include "tests/lockservice/doors/redis/fake_client.h"
#include "tests/lockservice/doors/zookeeper/door_rig.h"

namespace fuzz {
namespace {

namespace doors = lockservice::doors;
using doors::http::RequestText;

std::string AnswersOfRedis(std::string_view bytes, std::size_t piece) {
  doors::TableGateway table;
  doors::ManualPlatform platform;
  table.shown.status = {.leader = paxos::NodeId{}, .redis_address = "127.0.0.1:6379"};
  doors::redis::Commons commons{{platform, table, table, [](const std::string& /*warning*/) {}},
                                {.allows_flush = true}};
  doors::redis::FakeClient client(commons, table);
  std::string answers;
  for (Input input(bytes); !input.empty() && client.stream.is_open();)
    answers += client.Send(input.Take(piece));
  return answers;
}

// When a message comes between the answers depends on the pieces.
bool MayGetMessages(std::string_view requests) {
  const std::string text = doors::redis::LowerCase(requests);
  return text.find("subscribe") != std::string::npos ||
         text.find("tracking") != std::string::npos || text.find('\\') != std::string::npos;
}

void RunRedis(std::string_view bytes) {
  Input input(bytes);
  const std::size_t piece = 1U + input.Byte();
  const std::string_view requests = input.Rest();
  const bool are_same =
      AnswersOfRedis(requests, piece) == AnswersOfRedis(requests, requests.size());
  PAXOS_CHECK("FUZZ", are_same || MayGetMessages(requests));
}

// Each script that has a procedure, with arguments that suit many of them.
std::string CallsOfProcedures(std::string_view call) {
  std::string calls = "\x7f";
  std::set<doors::redis::Procedure> seen{nullptr};
  for (const auto scripts : {doors::redis::RedissonScripts(), doors::redis::ReleasedScripts()}) {
    for (const doors::redis::ReleasedScript& each : scripts) {
      if (seen.insert(each.script.procedure).second)
        calls.append("EVALSHA ").append(each.sha1).append(call);
    }
  }
  return calls;
}

Seeds RedisRequests() {
  const std::string free =
      "if redis.call('get',KEYS[1]) == ARGV[1] then return redis.call('del',KEYS[1]) else return 0 "
      "end";
  return {
      "\x7f*3\r\n$5\r\nSETNX\r\n$1\r\na\r\n$1\r\nv\r\nEXPIRE a 5\r\nTTL a\r\nUNLINK a "
      "b\r\nQUIT\r\n",
      "\x05HELLO 3 AUTH u p SETNAME n\r\nSELECT 2\r\nCLIENT SETINFO a b\r\nINFO\r\nCOMMAND DOCS\r\n"
      "CONFIG GET x\r\nPING \"a\\x41\"\r\nEXISTS a b\r\n",
      "\x7fSET a v NX PX 900\r\nGET a\r\nPTTL a\r\nFENCE a v\r\nSET a v XX EX 3\r\nDELEX a IFEQ "
      "v\r\n",
      "\x7fSET a v NX EX 9\r\nSCRIPT LOAD \"" + free + "\"\r\nEVAL \"" + free + "\" 1 a v\r\n",
      "\x7f"
      "EVALSHA e5a322e2634ef59a516e8ea150cb085afafee684 2 a b v 900\r\n"
      "EVALSHA a4e8783852e6b949f9ef3a97212805108459a890 1 a v 900 0\r\n"
      "EVALSHA eb0c00d98f6f33b4262419a509002884540f30be 1 a v 1 900\r\n"
      "EVALSHA 0f0f23b9048b36752b5be114f357ba083449f908 2 a b v\r\nSCRIPT EXISTS 0\r\n",
      "\x7fWATCH a\r\nMULTI\r\nSETEX a 9 v\r\nMSETNX b v c w\r\nGETSET b w\r\nPEXPIREAT c "
      "1800000001000\r\n"
      "GETEX a PERSIST\r\nGETDEL a\r\nSET a v NX GET KEEPTTL\r\nEXEC\r\nMGET a b\r\n",
      "\x7fSETNX lock:a v\r\nSCAN 0 MATCH l*[a] COUNT 1\r\nKEYS *\r\nDBSIZE\r\nTYPE a\r\nCLIENT "
      "LIST\r\n"
      "SENTINEL MASTERS\r\nCLUSTER SHARDS\r\nTIME\r\nCOMMAND\r\nFLUSHALL\r\nBLPOP lock-signal:a "
      "1\r\n",
      "\x7fHELLO 3\r\nCLIENT TRACKING ON\r\nGET a\r\nSUBSCRIBE redisson_sc:{a} +sdown "
      "redisson_lock__channel:{a}:01234567-89ab-cdef-0123-456789abcdef:7\r\nPSUBSCRIBE *\r\n"
      "SETNX a v\r\nHGET a mode\r\nZREM a v\r\nGET redisson_lock_token:{a}\r\nUNSUBSCRIBE\r\n",
      CallsOfProcedures(" 1 a 900 c:1 c:1\r\n"),
      CallsOfProcedures(" 2 a redisson_unlock_latch:a 2 900 800 700 x y\r\n"),
  };
}

void RunOwnScript(std::string_view script) {
  std::string requests = "SET a v NX PX 900\r\n";
  doors::redis::RespWriter(requests, doors::redis::Resp::k2)
      .Push({"EVAL", script, "2", "a", "b", "v", "900"});
  requests += "PING\r\n";
  const std::string answers = AnswersOfRedis(requests, requests.size());
  PAXOS_CHECK("FUZZ",
              answers.ends_with("+PONG\r\n") || requests.size() > doors::redis::kCommandBytesMax);
}

Seeds LuaScripts() {
  return {
      "if redis.call('get', KEYS[1]) == ARGV[1] then redis.pcall('del', KEYS[1]) end return "
      "{redis.call('setnx', 'b', 1), redis.call('pexpire', 'b', ARGV[2] * 2), redis.call('mget', "
      "unpack(KEYS)), redis.call('time')}",
      "local t = {} for w in ('a:b'):rep(9):gmatch('(%a+):') do table.insert(t, 1, w:gsub('.', "
      "'%0%0') .. '') end table.sort(t) return {ok = redis.sha1hex(table.concat(t))}",
      "local function f(n) return pcall(f, n + 1) end f(1) error({err = string.format('%5.1f', "
      "math.pi)})"};
}

// Whatever was asked, the server serves the next client.
void Finish(doors::http::HttpRig& rig) {
  rig.Advance(std::chrono::seconds{6});
  PAXOS_CHECK("FUZZ", rig.Ask("GET", "/livez").status == 200);
}

void RunHttp(std::string_view bytes) {
  Input input(bytes);
  const std::size_t piece = 1U + input.Byte();
  doors::http::HttpRig rig;
  doors::http::HttpRig::Client client = rig.Connect();
  while (!input.empty()) client.Send(input.Take(piece));
  Finish(rig);
}

Seeds HttpRequests() {
  return {
      "\x7f" + RequestText("POST", "/api/v1/acquire", "name=a", "Expect: 100-continue\r\n") +
          RequestText("HEAD", "/console/", "",
                      "If-None-Match: \"1\"\r\nOrigin: http://localhost\r\n"),
      "\x09" + RequestText("GET", "/metrics", "", "Authorization: Basic dTpw\r\n") +
          RequestText("GET", "/api/v1/watch?prefix=%61", "", "Last-Event-ID: 3.0\r\n"),
      "\x20POST /api/v1/acquire HTTP/1.1\r\nHost: [::1]:80\r\nTransfer-Encoding: chunked\r\n\r\n"
      "6\r\nname=a\r\n0\r\n\r\nGET / HTTP/1.0\r\n\r\n"};
}

// Each line is a method, a target and a body, with spaces between them. So the fuzzer need not keep
// lengths right. Each goes on a connection of its own, which stays open.
void RunCalls(std::string_view lines) {
  doors::http::HttpRig rig;
  const auto cut = [](std::string_view& text, char at) {
    const std::string front(text.substr(0, text.find(at)));
    text.remove_prefix(std::min(text.size(), front.size() + 1));
    return front;
  };
  for (int count = 0; count < 50 && !lines.empty(); ++count) {
    const std::string line = cut(lines, '\n');
    std::string_view rest = line;
    const std::string method = cut(rest, ' ');
    const std::string target = cut(rest, ' ');
    rig.Connect().Send(RequestText(method, target, std::string(rest)));
  }
  Finish(rig);
}

Seeds ApiCalls() {
  return {R"(POST /api/v1/acquire {"names": ["a/b", "c"], "ttl": "3s", "note": "n", "tree": true}
POST /api/v1/acquire name=c&wait=2.5&mode=shared
POST /api/v1/acquire?name_hex=ff&permits=1&limit=2
GET /api/v1/watch?name=c
GET /api/v1/locks?search=c&waiters=true&sort=age&older_than=0s&limit=1&consistency=stale
GET /api/v1/lock?name=c
GET /api/v1/queue?name=c
GET /api/v1/check?name=c&token=1
POST /api/v1/renew name=c&token=1&ttl=1m
POST /api/v1/release {"name": "c", "token": 1}
POST /api/v1/break name=c&reason=r&at_once=true
GET /api/v1/history?prefix=&before=99.0
GET /api/v1/cluster
GET /api/v1/whoami
POST /api/v1/put name=v&value=1&if_version=0
POST /api/v1/add name=v&amount=2
GET /api/v1/values?prefix=v
GET /api/v1/keys?prefix=
GET /api/v1/election?name=c
POST /api/v1/delete name=v)"};
}

// The first lease of a TableGateway has the id 11.
Seeds EtcdCalls() {
  return {
      R"(POST /v3/lease/grant {"TTL": "5", "ID": 0}
POST /v3/kv/txn {"compare": [{"key": "YQ==", "result": "EQUAL", "target": "CREATE", "create_revision": 0}], "success": [{"request_put": {"key": "YQ==", "value": "dg==", "lease": "11"}}], "failure": [{"request_range": {"key": "YQ=="}}]}
POST /v3beta/kv/range {"key": "YQ=="}
POST /v3/lock/lock {"name": "YQ==", "lease": 0}
POST /v3/lease/keepalive {"ID": "11"}
POST /v3/lease/timetolive {"ID": 11, "keys": true}
POST /v3alpha/kv/txn {"compare": [{"key": "YQ==", "result": "EQUAL", "target": "VALUE", "value": "dg=="}], "success": [{"request_delete_range": {"key": "YQ=="}}]}
POST /v3/lock/unlock {"key": "YS9i"}
POST /v3/lease/revoke {"ID": "11"})",
      R"(POST /v3/watch {"create_request": {"key": "YQ==", "range_end": "Yg==", "start_revision": 1, "prev_kv": true, "filters": ["NOPUT"]}}
POST /v3/election/observe {"name": "YQ=="}
POST /v3/election/campaign {"name": "YQ==", "value": "dg=="}
POST /v3/kv/put {"key": "YS9i", "value": "dg==", "prev_kv": true}
POST /v3/kv/txn {"compare": [{"key": "YQ==", "range_end": "AA==", "result": "LESS", "version": 3}], "success": [{"request_txn": {"success": [{"request_put": {"key": "YS9i", "ignore_value": true}}]}}]}
POST /v3/kv/range {"key": "YQ==", "range_end": "Yg==", "revision": 2, "sort_target": "MOD", "limit": 1}
POST /v3/kv/deleterange {"key": "YQ==", "range_end": "Yg=="}
POST /v3/lease/leases {}
POST /v3/maintenance/status {}
POST /v3/cluster/member/list {})"};
}

Seeds ConsulCalls() {
  const std::string session = "00000000-0000-0000-0000-00000000000b";
  return {
      R"(PUT /v1/session/create {"Name": "n", "ttl": "1m15.5s", "LockDelay": "1ms", "Behavior": "delete", "Checks": []}
POST /api/v1/acquire name=a
GET /v1/kv/a?index=11&wait=1500ms&consistent
GET /v1/kv/a?index=99&wait=3s
DELETE /v1/kv/a?cas=12
GET /v1/agent/self
PUT /v1/kv/a?flags=33&acquire=)" +
          session + " value\nPUT /v1/kv/a?release=" + session + "\nPUT /v1/session/renew/" +
          session + "\nGET /v1/session/info/" + session + "\nPUT /v1/session/destroy/" + session,
      R"(PUT /v1/kv/a/b?cas=0&flags=3 value
GET /v1/kv/a?recurse&index=11
GET /v1/kv/?keys&separator=/
PUT /v1/txn [{"KV": {"Verb": "cas", "Key": "a/b", "Value": "dg==", "Index": 11}}, {"KV": {"Verb": "get-tree", "Key": "a"}}]
DELETE /v1/kv/a?recurse)"};
}

// The frames of HTTP/2 behind its preface.
void RunGrpc(std::string_view bytes) {
  Input input(bytes);
  const std::size_t piece = 1U + input.Byte();
  doors::http::HttpRig rig;
  doors::http::HttpRig::Client client = rig.Connect();
  client.Send(doors::etcd::GrpcPreface());
  while (!input.empty()) client.Send(input.Take(piece));
  Finish(rig);
}

Seeds GrpcCalls() {
  using namespace doors::etcd;
  const RequestOp put{.put = PutRequest{"a", "v"}};
  const auto inner = std::make_shared<TxnRequest>(TxnRequest{{{.key = "a"}}, {put}});
  const WatchCreation watch{.key = "a", .range_end = "b", .filters = {WatchFilter::kNoDelete}};
  return {"\x7f" + GrpcHead(1, "/etcdserverpb.Watch/Watch") +
              GrpcData(1, WatchRequest{watch}, false) + GrpcHead(3, "/etcdserverpb.KV/Txn") +
              GrpcData(3, TxnRequest{.success = {{.txn = inner}}}) +
              GrpcData(1, WatchRequest{.progress = NoFields{}}, false) +
              GrpcData(1, WatchRequest{.cancel = WatchCancellation{}}),
          "\x05" + GrpcHead(1, "/v3lockpb.Lock/Lock") + GrpcData(1, LockRequest{"a"}) +
              GrpcHead(3, "/v3lockpb.Lock/Lock") + GrpcData(3, LockRequest{"a"}) + GrpcReset(3) +
              GrpcHead(5, "/etcdserverpb.Lease/LeaseKeepAlive") + GrpcData(5, OneLease{11})};
}

// Two sessions take turns, and time passes. An input is a row of requests without their xids, each
// behind a byte for who and when, and one for its length.
void RunZooKeeper(std::string_view bytes) {
  using namespace doors::zookeeper;
  DoorRig rig;
  const std::array clients{&rig.Connect(), &rig.Connect()};
  DoorRig::Client& stranger = rig.Accept();
  stranger.SendBytes(bytes);
  for (Input input(bytes); !input.empty();) {
    const unsigned who = input.Byte();
    std::string frame;
    Writer(frame).Int(1).Raw(input.Take(input.Byte()));
    clients.at(who % 2)->SendFrame(frame);
    rig.Advance(std::chrono::milliseconds{who / 2 * 20});
  }
  PAXOS_CHECK("FUZZ", rig.Connect().Ask(Exists("/")).code == Code::kOk);
}

Seeds ZooKeeperRequests() {
  using namespace doors::zookeeper;
  const auto row = [](const std::vector<std::string>& requests) {
    std::string bytes;
    for (const std::string& request : requests)
      bytes +=
          std::string{static_cast<char>(bytes.size()), static_cast<char>(request.size())} + request;
    return bytes;
  };
  return {row({Create("/a", "", kContainer), AddWatch("/", 1),
               Create("/a/x-lock-", "v", kContender), Create("/a/__WRIT__", "", kContender),
               GetChildren("/a", Watching::kYes), Create("/a/__READ__0000000001", "", kEphemeral),
               Delete("/a/x-lock-0000000000"), RequestOf(Op::kCountDescendants, "/"),
               RequestOf(Op::kGetEphemerals, "/"), RequestOf(Op::kClose)}),
          row({Exists("/b", Watching::kYes), Multi({Create("/b"), SetData("/b", "v", 0)}),
               GetData("/b", Watching::kYes), SetWatches(1, {"/b"}, {"/c"}, {"/"}),
               RemoveWatches("/b", 3), RequestOf(Op::kSync, "/"), RequestOf(Op::kGetAcl, "/b"),
               Auth("u:t"), RequestOf(Op::kWhoAmI), RequestOf(Op::kPing)}),
          "srvr"};
}

}  // namespace

std::vector<Target> DoorTargets() {
  return {{"redis", RunRedis, RedisRequests}, {"lua", RunOwnScript, LuaScripts},
          {"http", RunHttp, HttpRequests},    {"api", RunCalls, ApiCalls},
          {"etcd", RunCalls, EtcdCalls},      {"grpc", RunGrpc, GrpcCalls},
          {"consul", RunCalls, ConsulCalls},  {"zookeeper", RunZooKeeper, ZooKeeperRequests}};
}

}  // namespace fuzz
