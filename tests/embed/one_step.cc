// One step in the life of a server, for repeat_test:
//
//   one_step lone|host memory|disk DIRECTORY SERVER STEP [ARGUMENT...]
//
// It exits with 0 or 1, or with 2 for ErrorReason::kExists.
#include <iostream>
#include <string>
#include <vector>

#include "quorate/admin.h"
#include "quorate/host.h"
#include "tests/net/service/notebooks.h"

namespace paxos::service {
namespace {

template <class T>
Status ErrorOf(const Result<T>& result) {
  return result ? Status::Ok() : result.error();
}

// Prints the notes and the names of the members.
Status Show(const Result<std::unique_ptr<Service>>& service) {
  if (!service) return service.error();
  const Result<std::string> notes = (*service)->Ask("").get();
  const auto members = (*service)->AskForMembers().get();
  if (!notes || !members) return notes ? members.error() : notes.error();
  std::cout << "notes=" << *notes;
  for (const MemberStatus& each : members->members) std::cout << " " << each.member.name;
  std::cout << std::endl;
  return Status::Ok();
}

Status TakeStep(const std::vector<std::string>& words) {
  const std::string& self = words[3];
  const std::string& step = words[4];
  const std::string& argument = words[5];
  const auto machine = [&] { return MakeNotebook(words[1]); };
  const Result<BackupInfo> backup = CheckBackup(argument);
  const std::string group = "notes" + (backup && step != "salvage" ? backup->tag : "");
  const Founding founding{group, self.substr(0, self.find('=')), {self}};
  ServiceOptions hosted{.call_timeout = std::chrono::seconds{60}, .storage = {.free_bytes_min = 0}};
  if (step == "write") {  // a lone voter need not wait so long for a leader
    ReplicaOptions& replica = hosted.tuning.replica;
    for (Duration* time : {&replica.heartbeat_interval, &replica.election_timeout_min,
                           &replica.election_timeout_max})
      *time /= 5;
  }
  ServiceOptions options = hosted;
  options.directory = words[2];
  std::unique_ptr<Host> host;
  if (words[0] == "host") {
    auto opened =
        Host::Open({.directory = words[2], .self = self, .clients_max = 16, .free_bytes_min = 0});
    if (!opened) return opened.error();
    host = *std::move(opened);
    options.directory = host->DirectoryOf(group);
  }
  if (step == "init") return host ? host->Init(group, {self}) : Service::Init(options, founding);
  if (step == "restore") return Restore(options, founding, argument, machine());
  if (step == "salvage") return ErrorOf(Salvage(options, argument, machine));
  if (step == "delete" && host) return host->Delete(group);
  if (step == "join") {
    const Joining joining{self, argument, words[6]};
    return Show(host ? host->Join(group, joining, machine(), hosted)
                     : Service::Join(options, joining, machine()));
  }
  const auto service =
      host ? host->Start(group, machine(), hosted) : Service::Start(options, machine());
  Status status = service && step == "write" ? ErrorOf((*service)->Call("X").get()) : Status::Ok();
  if (status.ok()) status = Show(service);
  return status.ok() && step == "serve" ? (*service)->Wait() : status;
}

}  // namespace
}  // namespace paxos::service

int main(int argc, char** argv) {
  std::vector<std::string> words(argv + 1, argv + argc);
  words.resize(7);
  const paxos::Status status = paxos::service::TakeStep(words);
  if (status.ok()) return 0;
  std::cerr << status.message() << "\n";
  return status.reason() == paxos::ErrorReason::kExists ? 2 : 1;
}
