// A Service with a machine on SQLite, and its clients. bench/disk measures it, and
// tests/embed/disk_kill_test kills it, both through tests/rig/disk_cluster.py.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/resource.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "bench/disk_server/clients.h"
#include "bench/disk_server/watched_rows.h"
#include "quorate/service.h"

namespace bench {
namespace {

using paxos::Status;
using paxos::service::Service;
using paxos::service::ServiceOptions;

constexpr const char* kDiskHelp = R"(Usage: disk_server COMMAND ...
  init DIR NAME SERVER...       makes the data directory of the server NAME
  run DIR SERVER                runs that server, and prints its events as lines of JSON
  join DIR SERVER TO            the same for a new server, which replaces the one of its name
  fill TO ROWS                  makes rows of 4,000 bytes
  label TO ROWS                 gives rows labels of different lengths, from 1,000 bytes on
  verify TO                     fails unless all servers have the same state
  pad TO BYTES                  makes the log grow
  load TO ROWS RATE             counts and reads random rows, RATE a second in all; prints
                                latencies for each line of its input, and ends with the input
  sum SERVER ROWS               prints the sums and digests of the rows of that server
A SERVER is NAME=ADDRESS_FOR_SERVERS,ADDRESS_FOR_CLIENTS. TO lists addresses for clients.

Flags of run and join:
  --memory-bytes=N              RLIMIT_DATA
  --log-bytes=N                 snapshot_log_bytes; covered_log_bytes is a quarter of it, and
                                tail_bytes_max a sixteenth, as in the defaults
  --checkpoint-commands=N
  --die-at=STEP                 kills itself with SIGKILL at one of: {}
)";

struct DiskArguments {
  std::vector<std::string> words;
  std::map<std::string, std::uint64_t> numbers;  // of flags
  std::string deadly_step;
};

// 0 if it is no number.
std::uint64_t NumberIn(std::string_view word) {
  std::uint64_t number = 0;
  const char* const end = word.data() + word.size();
  return std::from_chars(word.data(), end, number).ptr == end ? number : 0;
}

std::optional<DiskArguments> ReadArguments(const std::vector<std::string>& all) {
  DiskArguments arguments;
  for (const std::string& word : all) {
    const std::string flag = word.substr(0, word.find('='));
    const std::string value = word.substr(std::min(word.size(), flag.size() + 1));
    const bool takes_number =
        flag == "--memory-bytes" || flag == "--log-bytes" || flag == "--checkpoint-commands";
    if (!word.starts_with("--"))
      arguments.words.push_back(word);
    else if (flag == "--die-at" && std::ranges::count(kSteps, value) > 0)
      arguments.deadly_step = value;
    else if (takes_number && NumberIn(value) > 0)
      arguments.numbers[flag] = NumberIn(value);
    else
      return std::nullopt;
  }
  return arguments;
}

NamedServer NamedServerOf(const std::string& server) {
  return {server.substr(0, server.find('=')), server.substr(server.find(',') + 1)};
}

Status ServeRows(const DiskArguments& arguments) {
  const std::vector<std::string>& words = arguments.words;
  ServiceOptions options{.directory = words[1], .stops_at_signals = true};
  options.on_lead = [](std::optional<std::uint64_t> fence) {
    PrintEvent(fence ? "leads" : "leads no more");
  };
  paxos::ReplicaOptions& replica = options.tuning.replica;
  for (const auto& [flag, number] : arguments.numbers) {
    const rlimit limit{number, number};
    if (flag == "--memory-bytes" && ::setrlimit(RLIMIT_DATA, &limit) != 0)
      return {paxos::ErrorCode::kNotPermitted, "RLIMIT_DATA cannot be set to that"};
    if (flag == "--checkpoint-commands") replica.checkpoint_commands = number;
    if (flag != "--log-bytes") continue;
    replica.snapshot_log_bytes = number;
    replica.covered_log_bytes = number / 4;
    replica.tail_bytes_max = number / 16;
  }
  const NamedServer self = NamedServerOf(words[2]);
  auto rows = MakeWatchedRows(self.name, arguments.deadly_step);
  const auto service =
      words[0] == "run" ? Service::Start(options, std::move(rows))
                        : Service::Join(options, {words[2], words[3], self.name}, std::move(rows));
  if (!service) return service.error();
  PrintEvent("started");
  const auto has_ended = [&] { return (*service)->status().role == paxos::NodeRole::kFailed; };
  if (SumRowsAt(self, 1, has_ended)) PrintEvent("serves");
  return (*service)->Wait();
}

Status PrintSums(const NamedServer& server, std::uint64_t rows) {
  const paxos::Result<RowSums> sums = SumRowsAt(server, rows);
  if (!sums) return sums.error();
  fmt::print("{{\"rows\":{},\"counted\":{},\"counted_digest\":{},\"body_digest\":{}}}\n",
             sums->rows, sums->counted, sums->counted_digest, sums->body_digest);
  return Status::Ok();
}

// None: the words are no command.
std::optional<Status> RunCommand(const DiskArguments& arguments) {
  const std::vector<std::string>& words = arguments.words;
  if (words.size() == 2 && words[0] == "verify") return VerifyRows(words[1]);
  if (words.size() < 3) return std::nullopt;
  const auto is = [&](const char* command, std::size_t size) {
    return words[0] == command && words.size() == size;
  };
  if (words[0] == "init")
    return Service::Init({.directory = words[1]},
                         {"rows", words[2], {words.begin() + 3, words.end()}});
  if (is("run", 3) || is("join", 4)) return ServeRows(arguments);
  const std::uint64_t amount = NumberIn(words[2]);
  if (amount == 0) return std::nullopt;
  if (is("fill", 3)) return FillRows(words[1], amount);
  if (is("label", 3)) return LabelRows(words[1], amount);
  if (is("pad", 3)) return PadLog(words[1], amount);
  if (is("sum", 3)) return PrintSums(NamedServerOf(words[1]), amount);
  if (is("load", 4) && NumberIn(words[3]) > 0)
    return PutLoad(words[1], {.rows = amount, .per_second = NumberIn(words[3])});
  return std::nullopt;
}

int DiskServerMain(const std::vector<std::string>& all) {
  const std::optional<DiskArguments> arguments = ReadArguments(all);
  const std::optional<Status> outcome = arguments ? RunCommand(*arguments) : std::nullopt;
  if (!outcome) {
    const bool is_asked_for = all == std::vector<std::string>{"--help"};
    fmt::print(is_asked_for ? stdout : stderr, kDiskHelp, fmt::join(kSteps, " "));
    return is_asked_for ? 0 : 64;
  }
  if (!outcome->ok()) fmt::print(stderr, "disk_server: {}\n", outcome->message());
  return outcome->ok() ? 0 : 1;
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) { return bench::DiskServerMain({argv + 1, argv + argc}); }
