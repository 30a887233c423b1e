#include "bench/lockbench/flags.h"

#include <CLI/CLI.hpp>

#include "tests/rig/nemesis/nemesis.h"

namespace bench {
namespace {

void Define(CLI::App& app, Flags& flags) {
  auto* spawn = app.add_option("--spawn", flags.spawn, "start so many lockd of the same folder")
                    ->check(CLI::Range(1, 9));
  auto* endpoints = app.add_option("--endpoints", flags.endpoints, "use a cluster that runs")
                        ->delimiter(',')
                        ->excludes(spawn);
  app.add_option("--workload", flags.workloads,
                 "commit, lock, contend, read, shared, semaphore, watch")
      ->delimiter(',')
      ->check(CLI::IsMember({"commit", "lock", "contend", "read", "shared", "semaphore", "watch"}));
  app.add_option("--c", flags.clients, "closed-loop clients; contend has 8")
      ->delimiter(',')
      ->check(CLI::Range(1, 100'000));
  app.add_option("--conns", flags.conns, "most connections, shared by the clients")
      ->check(CLI::Range(1, 100'000));
  app.add_option("--warm", flags.warm_up, "warm-up seconds");
  app.add_option("--secs", flags.seconds, "measured seconds");
  app.add_option("--every", flags.every, "also a result for every so many seconds");
  app.add_option(
      "--rate", flags.rate,
      "operations per second of all clients together, at fixed times; latencies count from "
      "those (0: each client begins the next when one is done)");
  app.add_option("--held", flags.held, "locks with notes that are held meanwhile")
      ->check(CLI::Range(std::uint64_t{0}, std::uint64_t{1'000'000}));
  app.add_option("--ttl-ms", flags.ttl_ms, "of the sessions");
  app.add_option("--seed", flags.seed, "of everything drawn at random");
  app.add_option("--round", flags.round, "a number for the results");
  app.add_option("--dir", flags.directory, "where --spawn keeps its data; must be on a real disk")
      ->check(CLI::ExistingDirectory);
  app.add_option("--histogram", flags.histogram, "write all latencies to this file");
  app.add_option("--nemesis", flags.nemesis, "strike the servers so, instead of workloads")
      ->check(CLI::IsMember(rig::StrikeNames()))
      ->needs(spawn)
      ->excludes(endpoints);
  app.add_option("--strikes", flags.strikes, "how often");
  app.add_option("--upgrade-from", flags.upgrade_from,
                 "an older lockd to begin with; the first strike replaces it, server by server")
      ->check(CLI::ExistingFile)
      ->needs("--nemesis");
  app.add_option("--history", flags.history, "where to keep the history of strikes");
  app.add_flag("--keep", flags.keep, "leave the servers' logs and data behind")->needs(spawn);
  app.add_flag("--clean-stop", flags.stops_cleanly,
               "end the servers with SIGTERM in place of SIGKILL")
      ->needs(spawn);
}

void DefineUpdatesAndMass(CLI::App& app, Flags& flags) {
  app.add_option("--updates", flags.updates,
                 "strike on until processes have updated a store so often under locks")
      ->needs("--nemesis");
  app.add_flag("--unfenced", flags.unfenced, "with --updates: without guards, which loses updates");
  app.add_option("--updater", flags.updater, "be one of the processes of --updates")
      ->needs("--endpoints")
      ->group("");
  app.add_option("--mass", flags.mass, "measure what very many cost, instead of workloads")
      ->check(CLI::IsMember({"sessions", "expiry", "locks", "replace"}))
      ->needs("--spawn")
      ->excludes("--nemesis");
  app.add_option("--count", flags.count, "how many")
      ->check(CLI::Range(1, 1'000'000))
      ->needs("--mass");
}

void DefineMembers(CLI::App& app, Flags& flags) {
  app.add_option("--members", flags.members,
                 "change the members so, instead of workloads; also with --nemesis")
      ->delimiter(',')
      ->check(CLI::IsMember(rig::ScenarioNames()))
      ->needs("--spawn")
      ->excludes("--mass")
      ->excludes("--upgrade-from");
  app.add_option("--repeat", flags.repeat, "with --members or --mass replace: at least so often")
      ->check(CLI::Range(1, 1000));
  app.add_flag("--idle-joiner", flags.idle_joiner,
               "with --mass replace: the new server gets only processor time that nobody wants")
      ->needs("--mass");
}

void DefineScale(CLI::App& app, Flags& flags) {
  app.add_option("--burst", flags.burst, "with --rate: so many clients begin at the same time")
      ->check(CLI::Range(1, 100'000))
      ->needs("--rate");
  app.add_option("--idle", flags.idle, "sessions that are open meanwhile, and send nothing")
      ->check(CLI::Range(0, 190'000));
  app.add_option("--note-bytes", flags.note_bytes, "of each acquire in lock and contend")
      ->check(CLI::Range(std::size_t{0}, lockservice::kNoteBytesMax));
}

}  // namespace

std::optional<int> ReadFlags(int argc, char** argv, Flags& flags) {
  CLI::App app{"Load on a real cluster; one JSON line per result."};
  app.option_defaults()->always_capture_default();
  Define(app, flags);
  DefineScale(app, flags);
  DefineUpdatesAndMass(app, flags);
  DefineMembers(app, flags);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error);
  }
  flags.is_updater = app.count("--updater") > 0;
  return std::nullopt;
}

}  // namespace bench
