// A replicated store: its server and its client. The guide (docs/embed/guide.md) explains it.
#include <iostream>
#include <string>
#include <vector>

#include "quorate/admin.h"
#include "quorate/service.h"
#include "quorate/typed.h"
#include "store.h"

using quorate::Client;
using quorate::Result;
using quorate::Service;
using quorate::Typed;
using Words = std::vector<std::string>;

constexpr const char* kUsage = R"(usage: store COMMAND ...
  init DIR NAME SERVER...        makes the data directory of the server NAME, once
  run DIR [SERVER...]            runs that server until Ctrl-C; each SERVER has new addresses
  join DIR SERVER TO [REPLACED]  makes and runs a new server, perhaps in place of another
  put TO KEY VALUE
  get TO KEY
  cas TO KEY EXPECTED VALUE      writes only if the key has the value EXPECTED
  status TO
  verify TO                      compares the states of all servers
  backup TO FILE
  check FILE                     proves a backup, by loading it
  restore DIR FILE NAME SERVER...  as init, for a new cluster that begins with the backup
  doctor DIR                     checks the directory of a stopped server
  salvage FROM... FILE           saves the newest state of these directories and backups
A SERVER is NAME=ADDRESS_FOR_SERVERS,ADDRESS_FOR_CLIENTS, as in a=127.0.0.1:7101,127.0.0.1:7201.
TO lists addresses for clients, with commas.
)";

int Report(const quorate::Status& status) {
  if (!status.ok()) std::cerr << "store: " << status.message() << "\n";
  return status.ok() ? 0 : 1;
}

int Print(const Result<std::string>& reply) {
  if (!reply) return Report(reply.error());
  std::cout << *reply << "\n";
  return 0;
}

int Serve(const Result<std::unique_ptr<Service>>& service) {
  return Report(service ? (*service)->Wait() : service.error());
}

int Restore(const Words& w) {
  const auto backup = quorate::CheckBackup(w[1]);
  if (!backup) return Report(backup.error());
  const quorate::Founding founding{"store" + backup->tag, w[2], {w.begin() + 3, w.end()}};
  return Report(Restore({.directory = w[0]}, founding, w[1], std::make_unique<Typed<Store>>()));
}

int Backup(const Words& w) {
  const auto backup = quorate::Backup({.servers = w[0]}, w[1]);
  if (!backup) return Report(backup.error());
  return Print("saved a state of " + std::to_string(backup->bytes) + " bytes");
}

int Check(const Words& w) {
  const auto backup = quorate::CheckBackup(w[0], std::make_unique<Typed<Store>>());
  return backup ? Print("this program can restore it") : Report(backup.error());
}

int Verify(const Words& w) {
  const auto compared = quorate::Verify({.servers = w[0]});
  if (!compared) return Report(compared.error());
  std::cout << Describe(*compared);
  return compared->AreAllSame() ? 0 : 1;
}

int Doctor(const Words& w) {
  const auto found = quorate::Examine({.directory = w[0]}, std::make_unique<Typed<Store>>());
  return found ? Print(Describe(*found)) : Report(found.error());
}

int Salvage(const Words& w) {
  const auto machine = [] { return std::make_unique<Typed<Store>>(); };
  const auto saved = quorate::Salvage({}, Words(w.begin(), w.end() - 1), w.back(), machine);
  return saved ? Print(Describe(*saved)) : Report(saved.error());
}

int RunServer(const std::string& command, const Words& w) {
  quorate::ServiceOptions options{.directory = w[0], .stops_at_signals = true};
  options.forks_for_snapshots = true;
  if (command == "run") options.moved.assign(w.begin() + 1, w.end());
  if (command == "init")
    return Report(Service::Init(options, {"store", w[1], {w.begin() + 2, w.end()}}));
  if (command == "run") return Serve(Service::Start(options, std::make_unique<Typed<Store>>()));
  const quorate::Joining joining{w[1], w[2], w.size() > 3 ? w[3] : ""};
  return Serve(Service::Join(options, joining, std::make_unique<Typed<Store>>()));
}

int RunClient(const std::string& command, const Words& w) {
  const Result<std::unique_ptr<Client>> made = Client::Make({.servers = w[0]});
  if (!made) return Report(made.error());
  const quorate::TypedClient<Store> store(**made);
  if (command == "get") return Print(store.Ask(w[1]).get());
  if (command == "status") {
    const Result<quorate::NodeStatus> status = store.client().AskForStatus().get();
    return status ? Print(Describe(*status)) : Report(status.error());
  }
  const Write write = command == "put" ? Write{w[1], w[2]} : Write{w[1], w[3], w[2]};
  const Result<bool> is_written = store.Call(write).get();
  if (!is_written) return Report(is_written.error());
  std::cout << (*is_written ? "ok" : "the value differs") << "\n";
  return *is_written ? 0 : 1;
}

int main(int argc, char** argv) {
  const std::string command = argc > 1 ? argv[1] : "";
  const Words words(argv + std::min(argc, 2), argv + argc);
  const auto is = [&](const char* name, std::size_t least, std::size_t most) {
    return command == name && words.size() >= least && words.size() <= most;
  };
  if (is("init", 3, 65) || is("run", 1, 65) || is("join", 3, 4)) return RunServer(command, words);
  if (is("put", 3, 3) || is("get", 2, 2) || is("cas", 4, 4) || is("status", 1, 1))
    return RunClient(command, words);
  if (is("verify", 1, 1)) return Verify(words);
  if (is("backup", 2, 2)) return Backup(words);
  if (is("check", 1, 1)) return Check(words);
  if (is("restore", 4, 66)) return Restore(words);
  if (is("doctor", 1, 1)) return Doctor(words);
  if (is("salvage", 2, 66)) return Salvage(words);
  (command == "--help" ? std::cout : std::cerr) << kUsage;
  return command == "--help" ? 0 : 64;
}
