// The servers and the client of upgrade_test and arm64/interchange_test. It compiles with release
// 0.5 too.
//
//   upgraded node DIR ID PORT PORT PORT    a bare Node, which proposes while it leads
//   upgraded KIND init DIR NAME SERVER...  KIND is typed, precise or sqlite
//   upgraded KIND run DIR | join DIR SERVER TO REPLACED
//   upgraded KIND add TO FIRST COUNT | list TO | level TO | verify TO | backup TO FILE
#include <iostream>
#include <random>

#include "net/node_loop.h"
#include "paxos/typed/machine.h"
#include "storage/data_directory.h"
#include "storage/sqlite_state.h"
#if __has_include("quorate/service.h")
#include "quorate/admin.h"
#include "quorate/service.h"
#include "quorate/typed.h"
#else  // release 0.5
#include "net/service/admin.h"
#include "net/service/service.h"
#include "net/service/typed_client.h"
#endif

namespace {

using namespace paxos;  // NOLINT: as a user's program
using Words = std::vector<std::string>;

enum class Id : std::uint64_t {};

struct InMemory {
  using Call = Id;
  using Question = int;
  void Apply(Id id) { ids.insert(id); }
  [[nodiscard]] std::vector<Id> Answer(int /*question*/) const { return {ids.begin(), ids.end()}; }
  void serialize(auto& archive, unsigned /*version*/) { archive& ids; }
  std::multiset<Id> ids;
};

struct Precise : InMemory {
  void serialize(auto& archive, unsigned /*version*/) { archive& ids& third; }
  long double third = 1.0L / 3;
};

// Its table of counters outlives the table that has made it.
struct OnSqlite : storage::SqliteState {
  OnSqlite()
      : SqliteState(
            "CREATE TABLE ids(id INT NOT NULL) STRICT;"
            "CREATE TABLE gone(id INTEGER PRIMARY KEY AUTOINCREMENT); DROP TABLE gone") {}
  using Call = Id;
  using Question = int;
  void Apply(Id id) { Run("INSERT INTO ids VALUES (?)", id); }
  [[nodiscard]] std::vector<Id> Answer(int /*question*/) const {
    return Select<Id>("SELECT id FROM ids ORDER BY id");
  }
};

template <class T>
Status StatusOf(const Result<T>& result) {
  return result ? Status::Ok() : result.error();
}

template <class Logic>
Status Serve(const std::string& command, const Words& w) {
  service::ServiceOptions options{.directory = w[0], .stops_at_signals = true};
  options.tuning.replica.snapshot_log_bytes = 2000;
  options.tuning.replica.covered_log_bytes = 500;
  options.tuning.replica.tail_bytes_max = 500;
  options.tuning.replica.checkpoint_commands = 16;
  if (command == "init")
    return service::Service::Init(options, {"ids", w[1], {w.begin() + 2, w.end()}});
  auto machine = std::make_unique<Typed<Logic>>();
  const auto server = command == "run"
                          ? service::Service::Start(options, std::move(machine))
                          : service::Service::Join(options, {w[1], w[2], w[3]}, std::move(machine));
  return server ? (*server)->Wait() : server.error();
}

template <class Logic>
Status RunCommand(const std::string& command, const Words& w) {
  if (command == "init" || command == "run" || command == "join") return Serve<Logic>(command, w);
  const service::ClientOptions options{.servers = w[0], .timeout = std::chrono::seconds{20}};
  if (command == "backup") return StatusOf(service::Backup(options, w[1]));
  if (command == "verify") {
    const auto compared = service::Verify(options);
    std::cout << (compared ? Describe(*compared) : compared.error().message());
    return Status::Ok();
  }
  const auto made = *service::Client::Make(options);
  const service::TypedClient<Logic> client(*made);
  if (command == "level") std::cout << made->AskForMembers().get()->levels.core;
  if (command == "list") {
    const auto ids = client.Ask(0).get();
    for (const Id id : *ids) std::cout << static_cast<std::uint64_t>(id) << "\n";
  }
  for (std::uint64_t i = 0; command == "add" && i < std::stoull(w[2]); ++i) {
    const std::uint64_t id = std::stoull(w[1]) + i;
    if (const auto added = client.Call(Id{id}).get(); !added) return added.error();
    std::cout << id << std::endl;
  }
  return Status::Ok();
}

// It prints its core level and its sum from time to time.
class BareNode final : public NodeEvents, public StateMachine {
 public:
  explicit BareNode(const Words& w) {
    const NodeId self{std::stoull(w[1])};
    std::random_device chance;
    const ReplicaOptions options{.self = self,
                                 .membership = Membership({NodeId{1}, NodeId{2}, NodeId{3}}),
                                 .levels = {.core = kCoreLevel},
                                 .seed = chance(),
                                 .life = chance() | 1U,
                                 .snapshot_log_bytes = 20'000,
                                 .covered_log_bytes = 1000};
    net::TcpTransportOptions tcp{.self = self, .cluster = ClusterId{1}};
    for (const NodeId node : options.membership.voters()) {
      const auto port = static_cast<std::uint16_t>(std::stoi(w[1 + node.value()]));
      (node == self ? tcp.listen : tcp.peers[node]) = {"127.0.0.1", port};
    }
    if (!storage::ReadIdentity(w[0]))
      OnFailed(storage::InitDirectory(w[0], {tcp.cluster, self, "n"}, options.genesis(), {}));
    disk_ = *storage::OpenStorage(w[0], tcp.cluster, self, options.genesis(), tcp.group, {},
                                  [this](auto done) { runtime_.Post(std::move(done)); });
    transport_.emplace(runtime_, tcp);
    node_.emplace(options, *disk_, *transport_, *this, *this);
    loop_.emplace(runtime_, *transport_, *node_);
    disk_->Start(*node_);
    OnFailed(loop_->Start());
  }

  [[noreturn]] void Run() {
    for (std::uint64_t id = 0;;) {
      static_cast<void>(runtime_.RunUntil([] { return false; }, std::chrono::milliseconds{20}));
      for (int i = 0; i < 100 && node_->replica().IsLeading(); ++i)
        node_->Propose(net::Now(), ProposalId{++id}, "add");
      std::cout << node_->members(net::Now()).levels.core << " " << sum_ << std::endl;
    }
  }

 private:
  Applied Apply(const ApplyContext& /*context*/, std::string_view /*command*/) override {
    return {std::to_string(++sum_), {}};
  }
  [[nodiscard]] std::string Snapshot() const override { return std::to_string(sum_); }
  Status Restore(std::string_view bytes) override {
    sum_ = std::stoull(std::string(bytes));
    return Status::Ok();
  }
  void OnProposal(const Done& /*outcome*/, const std::optional<std::string>& /*reply*/) override {}
  void OnFailed(const Status& why) override {
    if (!why.ok()) FailOverUnreadError(why);
  }

  std::uint64_t sum_ = 0;
  net::Runtime runtime_;
  std::unique_ptr<storage::LevelDbStorage> disk_;
  std::optional<net::TcpTransport> transport_;
  std::optional<Node> node_;
  std::optional<net::NodeLoop> loop_;
};

}  // namespace

int main(int argc, char** argv) try {
  if (argc < 4) return 64;
  const std::string kind = argv[1];
  if (kind == "node") BareNode({argv + 2, argv + argc}).Run();
  const Words words(argv + 3, argv + argc);
  auto* const run = kind == "typed"     ? RunCommand<InMemory>
                    : kind == "precise" ? RunCommand<Precise>
                                        : RunCommand<OnSqlite>;
  const Status status = run(argv[2], words);
  if (!status.ok()) std::cerr << status.message() << "\n";
  return status.ok() ? 0 : 1;
} catch (const std::exception& error) {
  std::cerr << error.what() << "\n";
  return 70;
}
