#include "sim/real/narrow.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <future>
#include <thread>

#include "quorate/admin.h"
#include "quorate/host.h"
#include "sim/real/os/memory.h"
#include "sim/real/supervisor.h"

namespace paxos::sim::real {
namespace {

constexpr Duration kNarrowStep = milliseconds{100};
constexpr Duration kNarrowSetUpMax = seconds{120};
constexpr Duration kMeasuredFor = seconds{3};
constexpr std::size_t kPileAnswerBytes = 200'000;

// What the director sees of a host.
struct HostView {
  std::vector<std::size_t> calls{};  // that each group has applied
  std::size_t heap_bytes = 0;
};

// Its state is the length of all calls, and so is that of its snapshot.
class Pile final : public ServiceMachine {
 public:
  Pile(std::size_t& shown, std::size_t call_bytes) : shown_(shown), call_bytes_(call_bytes) {}

  CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
    shown_ = ++calls_;
    return {""};
  }
  [[nodiscard]] std::string Answer(std::string_view question) const override {
    std::string answer(question == "much" ? kPileAnswerBytes : 1, 'x');
    return answer;
  }
  [[nodiscard]] std::string Snapshot() const override {
    std::string state(calls_ * call_bytes_, 'x');
    return state;
  }
  Status Restore(std::string_view state) override {
    shown_ = calls_ = state.size() / call_bytes_;
    return Status::Ok();
  }

 private:
  std::size_t& shown_;
  const std::size_t call_bytes_;
  std::size_t calls_ = 0;
};

class NarrowRun {
 public:
  explicit NarrowRun(World& world) : world_(world) {}

  void Run() {
    if (asks_) return Answers();
    World::Say(fmt::format("{} groups get {} calls of {} bytes each, on links of {} bytes a second",
                           groups_, calls_, call_bytes_, bytes_per_second_));
    Found();
    const std::uint64_t before = Carried();
    Pass(kMeasuredFor);
    idle_bytes_ = Carried() - before;
    load_ == Load::kBurst || load_ == Load::kAbandonedBurst ? Burst() : CatchUp();
  }

 private:
  enum class Load : std::uint8_t { kBurst, kAbandonedBurst, kLog, kSnapshots };

  static std::string NameOf(std::size_t group) { return "g" + std::to_string(group); }
  // For one replica of each group.
  [[nodiscard]] std::uint64_t LoadBytes() const { return groups_ * calls_ * call_bytes_; }
  // As if one link had to carry the load three times.
  [[nodiscard]] Duration Patience() const {
    return seconds{15 + 3 * LoadBytes() / bytes_per_second_};
  }

  // ---- the processes
  [[nodiscard]] int Serve(std::size_t number) {
    HostView& view = views_[number];
    const auto make_machine = [&](const std::string& name) {
      return std::make_unique<Pile>(view.calls.at(std::stoul(name.substr(1))), call_bytes_);
    };
    const auto options_of = [this](const std::string& /*name*/) {
      service::ServiceOptions options;
      if (load_ != Load::kSnapshots) return options;
      options.tuning.replica.snapshot_log_bytes = options.tuning.replica.covered_log_bytes = 1024;
      return options;
    };
    const auto host = service::Host::Open(
        {.directory = "data",
         .self = world_.servers[number].Description(),
         .stops_at_signals = true,
         .trusts_network = true,
         .log = [](service::Severity /*severity*/, const std::string& line) { World::Say(line); },
         .clients_max = 256,  // a simulated process has few descriptors
         .free_bytes_min = 1 << 20,
         .make_machine = make_machine,
         .options_of = options_of,
         .reactors = reactors_});
    if (!host) return ExitCodeOf(host.error());
    const std::jthread monitor([&view](const std::stop_token& stop) {
      for (; !stop.stop_requested(); std::this_thread::sleep_for(kNarrowStep))
        view.heap_bytes = os::BytesInPrivateHeap();
    });
    return ExitCodeOf((*host)->Wait());
  }

  [[nodiscard]] Status Create() const {
    const auto admin =
        service::AdminClient::Make({.servers = world_.Endpoints(), .timeout = kNarrowSetUpMax});
    if (!admin) return admin.error();
    service::AdminClient::Names names;
    for (std::size_t group = 0; group < groups_; ++group) names.push_back(NameOf(group));
    const auto created = (*admin)->Create(names, {.replicas = world_.servers.size()});
    return created ? Status::Ok() : created.error();
  }

  [[nodiscard]] Status CallAll() const {
    const auto client =
        service::GroupsClient::Make({.servers = world_.Endpoints(), .timeout = 2 * Patience()});
    if (!client) return client.error();
    std::vector<service::Future<std::string>> replies;
    for (std::size_t i = 0; i < calls_ * groups_; ++i)
      replies.push_back((*(*client)->Of(NameOf(i % groups_)))->Call(std::string(call_bytes_, 'x')));
    for (auto& each : replies) {
      if (const Result<std::string> reply = each.get(); !reply) return reply.error();
      ++world_.counts.calls;
    }
    return Status::Ok();
  }

  [[nodiscard]] Status AskAll() const {
    const auto client =
        service::GroupsClient::Make({.servers = world_.Endpoints(), .timeout = kAskedFor});
    if (!client) return client.error();
    std::vector<service::Future<std::string>> answers;
    for (std::size_t i = 0; i < kAskedBytes / kPileAnswerBytes; ++i)
      answers.push_back((*(*client)->Of(NameOf(1 + i % (groups_ - 1))))->Ask("much"));
    for (int i = 0; i < 20; ++i) {
      std::this_thread::sleep_for(kNarrowStep);
      if (!(*(*client)->Of(NameOf(0)))->Ask("little").wait_for(kMeasuredFor))
        return {ErrorCode::kTimeout, "a little answer waits behind the large ones"};
    }
    for (auto& each : answers) {
      if (const Result<std::string> answer = each.get(); !answer) return answer.error();
      ++world_.counts.calls;
    }
    return Status::Ok();
  }

  // ---- the director
  void StartHost(std::size_t number) {
    Server& server = world_.servers[number];
    server.process = &os::kernel().processes.Start(*server.machine, server.name(),
                                                   [this, number] { return Serve(number); });
  }

  os::Process& StartClient(Status (NarrowRun::*work)() const) {
    return os::kernel().processes.Start(client_, client_.name,
                                        [this, work] { return ExitCodeOf((this->*work)()); });
  }

  void Step() {
    os::kernel().scheduler.Block(World::now() + kNarrowStep);
    for (const Server& server : world_.servers) {
      if (server.process != nullptr && server.process->status &&
          CheckNoCrash(world_, *server.process))
        world_.Fail("ENDED", server.name() + " has ended: " + server.process->last_line);
    }
  }

  void Pass(Duration span) {
    for (const Time until = World::now() + span; !world_.violation && World::now() < until;) Step();
  }

  void Await(Duration patience, const char* what, const std::function<bool()>& is_done) {
    for (const Time until = World::now() + patience; !world_.violation && !is_done(); Step()) {
      if (World::now() >= until)
        world_.Fail("STUCK", fmt::format("after {} s, {}", patience / seconds{1}, what));
    }
  }

  void AwaitSuccess(Duration patience, const char* what, const os::Process& process) {
    Await(patience, what, [&] { return process.status.has_value(); });
    if (!world_.violation && CheckNoCrash(world_, process) && process.status != 0)
      world_.Fail("STUCK", fmt::format("{}: {}", what, process.last_line));
  }

  void Found() {
    os::Kernel& kernel = os::kernel();
    kernel.on_said = [this](const os::Process& process) {
      if (process.last_line.contains("leading in ballot")) ++world_.counts.leads;
    };
    for (std::size_t i = 0; i < views_.size(); ++i) {
      os::Machine& machine = kernel.AddMachine(std::string(1, static_cast<char>('a' + i)));
      world_.servers.emplace_back().machine = &machine;
    }
    for (std::size_t i = 0; i < views_.size(); ++i) StartHost(i);
    Pass(seconds{1});
    AwaitSuccess(kNarrowSetUpMax, "the groups are not created", StartClient(&NarrowRun::Create));
    for (std::uint64_t leads = 0; std::exchange(leads, world_.counts.leads) != leads;)
      Pass(kMeasuredFor);  // until the leaders are spread
  }

  void ForEachLink(const std::function<void(os::Link&)>& work) const {
    for (const Server& from : world_.servers)
      for (const Server& to : world_.servers)
        if (&from != &to) work(os::kernel().network.LinkOf(*from.machine, *to.machine));
  }

  [[nodiscard]] std::uint64_t Carried() const {
    std::uint64_t bytes = 0;
    ForEachLink([&](const os::Link& link) { bytes += link.bytes; });
    return bytes;
  }

  void Narrow() {
    World::Say("the links become narrow");
    ForEachLink([this](os::Link& link) { link.bytes_per_second = bytes_per_second_; });
    narrowed_at_ = World::now();
    carried_before_ = Carried();
  }

  [[nodiscard]] bool HasAll(const HostView& view) const {
    return std::ranges::all_of(view.calls, [this](std::size_t each) { return each >= calls_; });
  }

  void Burst() {
    Narrow();
    const std::uint64_t leads = world_.counts.leads;
    os::Process& client = StartClient(&NarrowRun::CallAll);
    if (load_ == Load::kAbandonedBurst) {
      Await(Patience(), "no call is answered", [this] { return world_.counts.calls > 0; });
      if (!client.status) os::kernel().processes.Signal(client, SIGKILL);
    } else {
      AwaitSuccess(Patience(), "the calls are not answered", client);
      Await(Patience(), "a host lacks calls", [this] {
        return std::ranges::all_of(views_, std::bind_front(&NarrowRun::HasAll, this));
      });
    }
    Judge((views_.size() - 1) * LoadBytes());
    if (const std::uint64_t changes = world_.counts.leads - leads; changes > groups_ / 10)
      world_.Fail("ELECTIONS", fmt::format("{} groups have had {} new leaders", groups_, changes));
  }

  void CatchUp() {
    os::Process& stopped = *std::exchange(world_.servers.back().process, nullptr);
    os::kernel().processes.Signal(stopped, SIGTERM);
    AwaitSuccess(kNarrowSetUpMax, "a host has not stopped", stopped);
    AwaitSuccess(kNarrowSetUpMax, "the calls are not answered", StartClient(&NarrowRun::CallAll));
    Pass(kMeasuredFor);
    Narrow();
    const std::vector<HostView> before = views_;
    StartHost(views_.size() - 1);
    Await(Patience(), "a host has not caught up", [&] {
      for (std::size_t i = 0; i + 1 < views_.size(); ++i) JudgeGrowth(i, before[i], kGrowthMax);
      return HasAll(views_.back());
    });
    Judge(LoadBytes());
  }

  // One client asks for far more than its links carry at once.
  void Answers() {
    World::Say(fmt::format("{} groups answer on links of {} bytes a second", groups_,
                           kAnswerSpeedUp * bytes_per_second_));
    Found();
    const auto link_from = [this](const Server& host) -> os::Link& {
      return os::kernel().network.LinkOf(*host.machine, client_);
    };
    for (const Server& host : world_.servers)
      link_from(host).bytes_per_second = kAnswerSpeedUp * bytes_per_second_;
    const std::vector<HostView> before = views_;
    const os::Process& client = StartClient(&NarrowRun::AskAll);
    Await(kAskedFor, "the questions are not answered", [&] {
      for (std::size_t i = 0; i < views_.size(); ++i) JudgeGrowth(i, before[i], kAskedBytes / 2);
      return client.status.has_value();
    });
    AwaitSuccess({}, "the questions are not answered", client);
    std::uint64_t carried = 0;
    for (const Server& host : world_.servers) carried += link_from(host).bytes;
    const std::string words =
        fmt::format("the links have carried {} bytes, and {} were needed", carried, kAskedBytes);
    World::Say(words);
    if (carried > kAskedBytes + kAskedBytes / 2) world_.Fail("COPIES", words);
  }

  void JudgeGrowth(std::size_t host, const HostView& before, std::size_t bytes_max) {
    if (views_[host].heap_bytes <= before.heap_bytes + bytes_max) return;
    world_.Fail("MEMORY", fmt::format("{} has grown by {} bytes", world_.servers[host].name(),
                                      views_[host].heap_bytes - before.heap_bytes));
  }

  // Busy groups have more to say than idle ones.
  void Judge(std::uint64_t needed) {
    const Time loud_until = World::now() + Patience();
    for (std::uint64_t before = carried_before_;
         !world_.violation && Carried() - before > 2 * idle_bytes_;) {
      if (World::now() > loud_until) world_.Fail("NOISE", "the links do not grow quiet");
      before = Carried();
      Pass(kMeasuredFor);
    }
    if (world_.violation) return;
    const auto spans = static_cast<std::uint64_t>((World::now() - narrowed_at_) / kMeasuredFor);
    const std::uint64_t carried = Carried() - carried_before_;
    const std::string words = fmt::format("the links have carried {} bytes, and {} were needed",
                                          carried, needed + spans * idle_bytes_);
    World::Say(words);
    if (carried > needed + needed / 2 + 3 * spans * idle_bytes_) world_.Fail("COPIES", words);
    for (const HostView& view : views_)
      if (std::ranges::max(view.calls) > calls_) world_.Fail("DOUBLED", "a call is applied twice");
  }

  static constexpr std::size_t kGrowthMax = std::size_t{12} << 20;
  static constexpr std::size_t kAskedBytes = std::size_t{160} << 20;
  static constexpr std::uint64_t kAnswerSpeedUp = 8;
  static constexpr Duration kAskedFor = seconds{200};

  World& world_;
  Random random_ = world_.plan.chance.Of(Subject::kSwarm, 120);
  const Load load_ = static_cast<Load>(random_.Below(4));
  const std::size_t groups_ = LogUniform(random_, 10, 100);
  const std::size_t call_bytes_ = LogUniform(random_, 4'000, 120'000);
  const std::size_t calls_ = 1 + LogUniform(random_, 4 << 20, 16 << 20) / groups_ / call_bytes_;
  const std::uint64_t bytes_per_second_ = LogUniform(random_, 400'000, 3'000'000);
  const std::size_t reactors_ = random_.Between(1, 3);
  std::vector<HostView> views_{random_.Chance(1, 5) ? 5U : 3U,
                               {.calls = std::vector<std::size_t>(groups_)}};
  const bool asks_ = random_.Chance(1, 6);  // in place of `load_`
  os::Machine& client_ = os::kernel().AddMachine("client");
  std::uint64_t idle_bytes_ = 0;  // that the links carry in kMeasuredFor
  Time narrowed_at_{};
  std::uint64_t carried_before_ = 0;
};

}  // namespace

// It is never destroyed, since the processes use it to their end.
void RunNarrow(World& world) { (new NarrowRun(world))->Run(); }

}  // namespace paxos::sim::real
