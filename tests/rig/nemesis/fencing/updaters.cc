#include "tests/rig/nemesis/fencing/updaters.h"

#include <csignal>
#include <utility>

namespace rig {

using paxos::Status;

Status Updaters::Start(const UpdaterOptions& options) {
  auto store = MapStore(options.directory + "/store");
  if (!store) return store.error();
  store_ = *std::move(store);
  log_ = options.directory + "/updaters.log";
  patience_ = 2 * options.ttl + std::chrono::seconds{20};
  for (std::size_t number = 0; number < 2 * kCounters; ++number) {
    std::vector<std::string> command{"/proc/self/exe", "--updater=" + std::to_string(number),
                                     "--dir=" + options.directory,
                                     "--ttl-ms=" + std::to_string(options.ttl.count())};
    for (const std::string& at : options.endpoints) command.push_back("--endpoints=" + at);
    if (!options.is_fenced) command.emplace_back("--unfenced");
    auto process = Process::Start(command, {log_});
    if (!process) return process.error();
    processes_.push_back(*std::move(process));
  }
  return WaitForAnUpdate();
}

Status Updaters::WaitForAnUpdate() {
  const std::uint64_t before = store_->written;
  return WaitUntil("an updater writes", [&] { return store_->written > before; });
}

Status Updaters::OvertakeAHolder() {
  store_->wants_stop = true;
  Status status = WaitUntil("a holder stops", [&] { return store_->stopped != 0; });
  if (!status.ok()) return status;
  const auto& counter = store_->counters[store_->stopped_counter];
  const std::uint64_t before = counter;
  status = WaitUntil("a stopped holder's lock passes on", [&] { return counter != before; });
  if (!status.ok()) return status;
  ++overtaken_;
  return WaitUntil("a stopped holder goes on", [&] {
    for (const Process& process : processes_)
      if (process.pid() == store_->stopped) process.Signal(SIGCONT);
    return store_->stopped == 0;
  });
}

Status Updaters::Finish() {
  store_->is_over = true;
  for (Process& process : processes_) {
    Status status = WaitUntil("an updater ends", [&] { return process.HasEnded(); });
    if (!status.ok()) return status;
    if (const int code = process.Wait(); code != 0)
      return Failure("an updater ended with exit code " + std::to_string(code));
  }
  return Status::Ok();
}

UpdateTally Updaters::tally() const {
  std::uint64_t sum = 0;
  for (const auto& counter : store_->counters) sum += counter;
  const std::uint64_t written = store_->written;
  return {written, written - sum, overtaken_, store_->refused};
}

Status Updaters::WaitUntil(const std::string& what, const std::function<bool()>& is_so) {
  if (runtime_.RunUntil(is_so, patience_)) return Status::Ok();
  return Failure("waited in vain until " + what);
}

Status Updaters::Failure(const std::string& what) const {
  return {paxos::ErrorCode::kUnavailable, what + "\n" + ReadAll(log_)};
}

}  // namespace rig
