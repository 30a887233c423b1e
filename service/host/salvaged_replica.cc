#include "service/host/salvaged_replica.h"

#include "service/files/setup.h"
#include "service/group/watched_machine.h"
#include "service/host/host_protocol.h"
#include "service/tools/salvage.h"
#include "storage/files/file_system.h"

namespace paxos::service::detail {

std::string SalvagedReplica::Path() const {
  return launcher_.host().directory.SalvagedPathOf(group_);
}

// A directory that does not say whose it is may be of that instance. Its log will tell.
Result<std::string> SalvagedReplica::DirectoryOf(const InstanceKey& instance) const {
  const HostDirectory& host = launcher_.host().directory;
  const auto may_fit = [&](const std::string& directory) {
    const Result<Setup> setup = ReadSetup(directory);
    return setup ? MayBeSame(KeyOf(setup->genesis()), instance)
                 : storage::Exists(directory).value_or(true);
  };
  if (may_fit(host.PathOf(group_))) return host.PathOf(group_);
  const Result<std::vector<std::string>> set_aside = host.ListSetAside(group_);
  if (!set_aside) return set_aside.error();
  for (const std::string& directory : *set_aside)
    if (may_fit(directory)) return directory;
  return Status(ErrorCode::kNotFound, "it has no directory of that instance");
}

Status SalvagedReplica::Write(const InstanceKey& instance, const ServiceOptions& options,
                              const Factory& factory, std::string& facts) const try {
  const Result<LaunchOptions> taken = launcher_.Take(group_, {}, Launcher::Use::kFiles);
  const Result<std::string> directory = taken ? DirectoryOf(instance) : taken.error();
  if (!directory) return directory.error();
  static_cast<void>(launcher_.host().journal.Replay(group_));  // or else the share is read in place
  Status unmade;
  const std::function<std::unique_ptr<ServiceMachine>()> make_machine = [&] {
    auto machine = factory();
    if (!machine) unmade = machine.error();
    return machine ? *std::move(machine) : nullptr;
  };
  if (Status made = MakeIfMissing(storage::DirectoryOf(Path())); !made.ok()) return made;
  const Result<SalvageSource> source = SourceOfService(*directory, options, make_machine);
  const Result<StateFacts> found = source ? SalvageDirectory(*source, Path()) : source.error();
  if (!found) {
    Erase();
    const Status& why = unmade.ok() ? found.error() : unmade;
    // These codes would say that this host does not know the request, or has no state.
    const bool misleads = why.code() == ErrorCode::kInvalidArgument ||
                          (why.code() == ErrorCode::kNotFound && !unmade.ok());
    return misleads ? Status(ErrorCode::kConflict, why.message()) : why;
  }
  facts = Encode(*found);
  return Status::Ok();
} catch (...) {
  return StatusOfException();
}

Status SalvagedReplica::Read(std::uint64_t offset, std::string& part) const {
  auto file = storage::FileReader::Open(Path());
  const auto bytes = file ? file->ReadAt(offset, kBackupPartBytes) : file.error();
  if (!bytes) return bytes.error();
  part = *bytes;
  return Status::Ok();
}

void SalvagedReplica::Erase() const {
  static_cast<void>(storage::FileSystem::Posix().Remove(Path()));
}

}  // namespace paxos::service::detail
