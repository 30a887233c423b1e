// The options of `lockd join`, `lockd doctor` and `lockd salvage`.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "lockservice/lockd/lockd.h"
#include "lockservice/lockd/options/serving.h"
#include "lockservice/lockd/options/words.h"

namespace lockservice {

inline void AddContact(CLI::App& command, ContactFlags& flags, const std::string& tls_names) {
  command
      .add_option("--endpoints", flags.endpoints,
                  "HOST:PORT,...: where clients reach one or more servers (or LOCK_ENDPOINTS)")
      ->check(WhyNoEndpoints);
  command
      .add_option(tls_names, flags.tls_directory,
                  "Folder with ca.crt and any certificate of a user, as for lockctl (or LOCK_TLS)")
      ->check(WhyNoFile);
  command
      .add_option("--auth-file", flags.token_file,
                  "File with a user's token (or LOCK_AUTH_FILE, or the token in LOCK_AUTH)")
      ->check(WhyNoFile);
  command.add_option("--patience", flags.patience_ms, "How long to look for a leader")
      ->transform(PatienceInMilliseconds)
      ->default_str(std::to_string(flags.patience_ms / 1000) + "s");
}

inline void AddNewMember(CLI::App& join, JoinFlags& flags) {
  join.add_option("--name", flags.name, "The new member's name")->check(WhyNoName);
  join.add_option("--peer", flags.peer, "HOST:PORT where the other servers reach it")
      ->check(WhyNoAddress);
  join.add_option("--client", flags.client, "HOST:PORT where clients reach it")
      ->check(WhyNoAddress);
  join.add_option("--replace", flags.replace,
                  "Name or node id of the member that leaves when this one votes. Its name, "
                  "addresses and priority are the defaults")
      ->check(WhyNoFile);
  join.add_flag("--read-replica", flags.read_replica,
                "Serve clients, but get no vote until `lockctl member promote`. A server that "
                "replaces a read replica is one too");
  join.add_option("--priority", flags.priority,
                  "A leader hands over to a healthy voter with a higher one (default 0)")
      ->transform(WithoutLeadingZeros);
}

inline CLI::App* AddJoin(CLI::App& app, JoinFlags& flags) {
  CLI::App* join = app.add_subcommand(
      "join",
      "Make the disk of a new member, have a running cluster add it, and serve as run does");
  join->footer(R"(
A fourth server; and n3 again, after its disk was lost or damaged:
  lockd join --dir data-n4 --name n4 --peer 127.0.0.1:7104 --client 127.0.0.1:7204 \
      --endpoints 127.0.0.1:7201
  lockd join --dir data-n3 --replace n3 --endpoints 127.0.0.1:7201

The server fetches the state, and votes once it has caught up. The same command goes on with the
same disk, also after a crash, and so does `lockd run --dir DIR`. Nothing is deleted: a disk that the
cluster cannot use any more moves to DIR/before-ID. With TLS, the new member needs a certificate of
`lockd certs --join NAME`, and the credentials must be those of a user who may administer.

Exit codes: those of lockd (lockd --help); 1 if the change is refused; 69 if no server answers; 75 if
no leader does.
)");
  join->add_option("--dir,--data", flags.serve.directory, "The new member's directory")
      ->required()
      ->check(WhyNoFile);
  AddNewMember(*join, flags);
  AddContact(*join, flags.contact, "--client-tls");
  join->add_option("--cluster", flags.serve.cluster_file,
                   "Cluster file, whose servers are asked if there is no --endpoints");
  join->add_option("--abandon", flags.abandon,
                   "Id of the node whose disk the directory is, to move that aside although it "
                   "looks healthy, such as an older copy")
      ->transform(WithoutLeadingZeros);
  CLI::Option* no_add = join->add_flag(
      "--no-add", flags.no_add, "Only make the disk, and print the lockctl command that adds it");
  join->add_flag("--no-run", flags.no_run,
                 "End when it is added and the disk is made, so that a service can start it")
      ->excludes(no_add);
  AddServing(*join, flags.serve);
  return join;
}

inline CLI::App* AddDoctor(CLI::App& app, DoctorFlags& flags) {
  CLI::App* doctor = app.add_subcommand(
      "doctor", "Explain a data directory without changing it, and say what to run next");
  doctor->footer(R"(
It makes all the checks of a start, in a folder of TMPDIR. With endpoints it also asks the cluster
whether the server is still a member and who leads, and a running server for its verdict.

Exit codes: 0 it can start, or is in use; 64 usage; 65 damaged, condemned, forked, differing or half
made; 66 missing or empty; 68 removed; 74 the disk failed or is full; 75 no leader, a running server
is in doubt, heals or has a full log, or TMPDIR cannot be used; 76 too new, or of another cluster;
77 no permission.
)");
  doctor->add_option("DIR", flags.directory, "The directory")->required()->check(WhyNoFile);
  doctor->add_option("--cluster", flags.cluster_file,
                     "Cluster file, for the names of the founders");
  AddContact(*doctor, flags.contact, "--tls");
  return doctor;
}

inline CLI::App* AddSalvage(CLI::App& app, SalvageFlags& flags) {
  CLI::App* salvage = app.add_subcommand(
      "salvage",
      "Write the newest sound state of the directories and backups that are left as a backup, when "
      "a majority of the disks is gone for good");
  salvage->footer(R"(
Give all that is left, each with its own --from: directories of stopped servers, backups, and files
that this command has written on other machines. They are not changed. A state that has differed or
forked is taken only if it is given alone. Give the new file to `lockd genesis` and `lockd restore`.

Exit codes: those of lockd (lockd --help); 1 if the file exists, or the sources are of different
clusters; 75 if a server still runs, or TMPDIR cannot be used; 65 if no state is left, or it takes
--accept-loss; 76 if a directory is another program's.
)");
  salvage->add_option("--from,--dir,--data", flags.sources, "A directory or a backup; repeatable")
      ->required()
      ->check(WhyNoFile);
  salvage->add_option("--out", flags.out, "Backup to write; must not exist")
      ->required()
      ->check(WhyNoFile);
  salvage->add_flag("--accept-loss", flags.accepts_loss,
                    "Go on although a source that is damaged, or whose state may be wrong, may "
                    "have had later commands");
  return salvage;
}

}  // namespace lockservice
