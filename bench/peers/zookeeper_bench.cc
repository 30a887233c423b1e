// Closed-loop load on a ZooKeeper ensemble through its own C client.
//
//   zookeeper_bench HOST:PORT,... WORKLOAD CLIENTS CONNECTIONS WARM_UP_S MEASURED_S
//   zookeeper_bench HOST:PORT,... elect NAME TTL_S
//   zookeeper_bench HOST:PORT,... fill CONNECTIONS NODES WATCHES
//
// A put creates a node; a lock creates an ephemeral node and deletes it; get is sync and then get,
// since a bare get may be old; contend, shared and semaphore are in zookeeper_recipes.h; watch
// reads a node whenever it has changed. mutex is contend with a lock for each client.
//
// Debian's C client has no persistent watches. So watch sets its watch again after each event, and
// does not count the changes that it misses in between.
#include <algorithm>
#include <deque>
#include <functional>
#include <memory>

#include "closed_loop.h"
#include "zookeeper_recipes.h"

namespace {

using peers::Clock;
using peers::Die;
using std::chrono::seconds;

constexpr char kValue[] = "vvvvvvvvvvvvvvvvvvvvvvvv";
constexpr int kValueBytes = sizeof kValue - 1;
constexpr int kSessionTimeoutMs = 30'000;

void IgnoreEvent(zhandle_t* /*zk*/, int /*type*/, int /*state*/, const char* /*path*/,
                 void* /*context*/) {}

std::vector<zhandle_t*> Connect(const char* hosts, std::size_t count, int timeout_ms) {
  constexpr std::size_t kAtOnce = 40;  // a server's listen queue has room for 50
  const auto is_up = [](zhandle_t* zk) {
    return zk != nullptr && zoo_state(zk) == ZOO_CONNECTED_STATE;
  };
  const auto end = Clock::now() + seconds(60);
  std::vector<zhandle_t*> all;
  while (all.size() < count) {
    all.push_back(zookeeper_init(hosts, IgnoreEvent, timeout_ms, nullptr, nullptr, 0));
    // Otherwise it resolves the servers' addresses anew for each request.
    if (all.back() != nullptr) zoo_set_servers_resolution_delay(all.back(), -1);
    if (all.size() < count && all.size() % kAtOnce != 0) continue;
    while (!std::ranges::all_of(all, is_up)) {
      if (Clock::now() > end) Die("no sessions within 60 s");
      std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
  }
  return all;
}

void Close(const std::vector<zhandle_t*>& connections) {
  std::deque<std::jthread> threads;
  for (zhandle_t* const zk : connections) threads.emplace_back(zookeeper_close, zk);
}

void MakeNode(zhandle_t* zk, const std::string& path) {
  const int code =
      zoo_create(zk, path.c_str(), kValue, kValueBytes, &ZOO_OPEN_ACL_UNSAFE, 0, nullptr, 0);
  if (code != ZOK && code != ZNODEEXISTS) Die("create " + path + ": " + zerror(code));
}

// ---- put, lock, get -----------------------------------------------------------------------------

// Steps of one client, each begun by the answer to the one before, on its connection's thread.
class Client {
 public:
  Client(peers::ClosedLoop& loop, const std::string& workload, std::size_t number, zhandle_t* zk)
      : loop_(loop),
        workload_(workload),
        number_(number),
        zk_(zk),
        path_("/bench/" + workload + "-" + std::to_string(zoo_client_id(zk)->client_id) + "-" +
              std::to_string(number)) {
    if (workload != "lock") MakeNode(zk, path_);
  }

  void Begin() {
    begun_ = Clock::now();
    is_halfway_ = false;
    Ask();
  }
  [[nodiscard]] bool has_ended() const { return has_ended_; }

 private:
  void Ask() {
    const char* const path = path_.c_str();
    int code = ZOK;
    if (workload_ == "put") {
      const std::string next = path_ + "/" + std::to_string(++puts_);
      code = zoo_acreate(zk_, next.c_str(), kValue, kValueBytes, &ZOO_OPEN_ACL_UNSAFE, 0, OnText,
                         this);
    } else if (workload_ == "get") {
      code =
          is_halfway_ ? zoo_aget(zk_, path, 0, OnData, this) : zoo_async(zk_, path, OnText, this);
    } else {
      code = is_halfway_ ? zoo_adelete(zk_, path, -1, OnDone, this)
                         : zoo_acreate(zk_, path, kValue, kValueBytes, &ZOO_OPEN_ACL_UNSAFE,
                                       ZOO_EPHEMERAL, OnText, this);
    }
    if (code != ZOK) Die(std::string("ask: ") + zerror(code));
  }

  void OnAnswer(int code) {
    if (code != ZOK) loop_.NoteError();
    if (loop_.IsOver()) {
      has_ended_ = true;
      return;
    }
    is_halfway_ = workload_ != "put" && !is_halfway_;
    if (is_halfway_) return Ask();
    loop_.Note(number_, begun_);
    Begin();
  }

  static void OnDone(int code, const void* self) {
    static_cast<Client*>(const_cast<void*>(self))->OnAnswer(code);
  }
  static void OnText(int code, const char* /*text*/, const void* self) { OnDone(code, self); }
  static void OnData(int code, const char* /*value*/, int /*bytes*/, const Stat* /*stat*/,
                     const void* self) {
    OnDone(code, self);
  }

  peers::ClosedLoop& loop_;
  const std::string workload_;
  const std::size_t number_;
  zhandle_t* const zk_;
  const std::string path_;
  Clock::time_point begun_{};
  long puts_ = 0;
  bool is_halfway_ = false;
  std::atomic<bool> has_ended_ = false;
};

void RunClients(peers::ClosedLoop& loop, const peers::Load& load,
                const std::vector<zhandle_t*>& connections) {
  std::vector<std::unique_ptr<Client>> clients;
  for (std::size_t i = 0; i < load.clients; ++i)
    clients.push_back(
        std::make_unique<Client>(loop, load.workload, i, connections[i % connections.size()]));
  for (const auto& client : clients) client->Begin();
  const auto end = Clock::now() + seconds(20 + static_cast<int>(load.warm_up_s + load.measured_s));
  while (!std::ranges::all_of(clients, [](const auto& client) { return client->has_ended(); })) {
    if (Clock::now() > end) Die("not answered");
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  Close(connections);
}

// ---- mutex, contend, shared, semaphore, elect ---------------------------------------------------

void TakeTurns(peers::ClosedLoop& loop, const std::string& workload, std::size_t number,
               zhandle_t* zk) {
  const std::string folder = "/" + workload + (workload == "mutex" ? std::to_string(number) : "");
  MakeNode(zk, folder);
  peers::Contender contender(zk, folder);
  while (!loop.IsOver()) {
    const Clock::time_point begun = Clock::now();
    if (workload == "mutex" || workload == "contend") contender.TakeExclusive();
    if (workload == "shared") contender.TakeShared();
    if (workload == "semaphore") contender.TakePermit();
    if (!contender.Release()) loop.NoteError();
    loop.Note(number, begun);
  }
  zookeeper_close(zk);
}

void RunContenders(peers::ClosedLoop& loop, const std::string& workload,
                   const std::vector<zhandle_t*>& connections) {
  std::deque<std::jthread> threads;
  for (std::size_t i = 0; i < connections.size(); ++i)
    threads.emplace_back([&, i] { TakeTurns(loop, workload, i, connections[i]); });
}

// Prints a line when it is elected, and stays in office.
[[noreturn]] void Campaign(const char* hosts, const std::string& name, int ttl_s) {
  zhandle_t* const zk = Connect(hosts, 1, 1000 * ttl_s).front();
  MakeNode(zk, "/" + name);
  peers::Contender candidate(zk, "/" + name);
  candidate.TakeExclusive();
  std::puts("elected");
  std::fflush(stdout);
  for (;;) std::this_thread::sleep_for(seconds(60));
}

// ---- watch --------------------------------------------------------------------------------------

// A watch fires once, and the read that follows sets it again. Changes in between go unseen.
struct Watcher {
  peers::ClosedLoop& loop;
  std::size_t number;

  static void Read(zhandle_t* zk, int type, int /*state*/, const char* path, void* self) {
    if (type == ZOO_CHANGED_EVENT) zoo_awget(zk, path, Read, self, OnData, self);
  }
  static void OnData(int code, const char* value, int bytes, const Stat* /*stat*/,
                     const void* context) {
    const auto* const self = static_cast<const Watcher*>(context);
    if (self->loop.IsOver()) return;
    if (code != ZOK) return self->loop.NoteError();
    const Clock::duration stamp(std::stoll(std::string(value, value + bytes)));
    self->loop.Note(self->number, Clock::time_point(stamp));
  }
};

void Stamp(zhandle_t* zk) {
  const std::string now = std::to_string(Clock::now().time_since_epoch().count());
  if (zoo_set(zk, "/watch", now.data(), static_cast<int>(now.size()), -1) != ZOK) Die("set /watch");
}

void RunWatchers(peers::ClosedLoop& loop, zhandle_t* writer,
                 const std::vector<zhandle_t*>& connections) {
  std::deque<Watcher> watchers;
  for (zhandle_t* const zk : connections) {
    watchers.push_back({loop, watchers.size()});
    Watcher::Read(zk, ZOO_CHANGED_EVENT, 0, "/watch", &watchers.back());
  }
  while (!loop.IsOver()) Stamp(writer);
  Close(connections);
}

// ---- fill ---------------------------------------------------------------------------------------

// Calls `work` for each of so many nodes, on several threads for each connection.
void ForEachNode(const std::vector<zhandle_t*>& connections, std::size_t nodes,
                 const std::function<int(zhandle_t*, const char*)>& work) {
  const std::size_t count = 8 * connections.size();
  std::deque<std::jthread> threads;
  for (std::size_t first = 0; first < count; ++first) {
    threads.emplace_back([&, first] {
      for (std::size_t number = first; number < nodes; number += count) {
        const std::string path = "/fill/" + std::to_string(number);
        const int code = work(connections[first % connections.size()], path.c_str());
        if (code != ZOK) Die(path + ": " + zerror(code));
      }
    });
  }
}

// Measures the creates. Keeps the watches until its input is closed.
void Fill(const std::vector<zhandle_t*>& connections, std::size_t nodes, std::size_t watches) {
  for (zhandle_t* const zk : connections) MakeNode(zk, "/fill");
  const std::string value(64, 'v');
  std::fputs("measuring\n", stderr);
  const Clock::time_point begun = Clock::now();
  ForEachNode(connections, nodes, [&value](zhandle_t* zk, const char* path) {
    return zoo_create(zk, path, value.data(), static_cast<int>(value.size()), &ZOO_OPEN_ACL_UNSAFE,
                      0, nullptr, 0);
  });
  const std::chrono::duration<double> took = Clock::now() - begun;
  std::fputs("measured\n", stderr);
  ForEachNode(connections, watches, [](zhandle_t* zk, const char* path) {
    Stat ignored{};
    const int code = zoo_exists(zk, path, 1, &ignored);
    return code == ZNONODE ? ZOK : code;  // a server that lags sets the watch too
  });
  std::printf("{\"c\":%zu,\"ops\":%zu,\"ops_per_s\":%.1f}\nwatching\n", connections.size(), nodes,
              static_cast<double>(nodes) / took.count());
  std::fflush(stdout);
  while (std::getchar() != EOF) continue;
  Close(connections);
}

}  // namespace

int main(int argc, char** argv) {
  zoo_set_debug_level(static_cast<ZooLogLevel>(0));
  const std::string workload = argc > 2 ? argv[2] : "";
  if (argc == 5 && workload == "elect") Campaign(argv[1], argv[3], std::stoi(argv[4]));
  if (argc == 6 && workload == "fill") {
    Fill(Connect(argv[1], std::stoul(argv[3]), kSessionTimeoutMs), std::stoul(argv[4]),
         std::stoul(argv[5]));
    return 0;
  }
  if (argc != 7)
    Die("usage: zookeeper_bench HOSTS WORKLOAD CLIENTS CONNECTIONS WARM_UP_S MEASURED_S");
  zhandle_t* const writer = Connect(argv[1], 1, kSessionTimeoutMs).front();
  for (const char* node : {"/bench", "/watch"}) MakeNode(writer, node);
  Stamp(writer);
  const std::size_t clients = std::stoul(argv[3]);
  const bool shares_connections = workload == "put" || workload == "lock" || workload == "get";
  const std::size_t conns =
      shares_connections ? std::min<std::size_t>(clients, std::stoul(argv[4])) : clients;
  const std::vector<zhandle_t*> connections = Connect(argv[1], conns, kSessionTimeoutMs);
  const peers::Load load{"zookeeper", workload,           clients,
                         conns,       std::stod(argv[5]), std::stod(argv[6])};
  peers::ClosedLoop loop(load);
  if (shares_connections) {
    RunClients(loop, load, connections);
  } else if (workload == "watch") {
    RunWatchers(loop, writer, connections);
  } else {
    RunContenders(loop, workload, connections);
  }
  loop.Print();
  zookeeper_close(writer);
  return 0;
}
