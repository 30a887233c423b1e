// The lock server: makes clusters, makes disks, and serves.
#include "lockservice/lockd/lockd.h"

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <string>
#include <tuple>

#include "cli/version.h"
#include "lockservice/access/environment.h"
#include "lockservice/access/rules.h"
#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/lockd/certs.h"
#include "lockservice/lockd/help/describe.h"
#include "lockservice/lockd/options/members.h"
#include "lockservice/lockd/options/serving.h"
#include "lockservice/lockd/options/words.h"
#include "service/program/program.h"

namespace lockservice {

ExitCode Complain(const paxos::Status& status) {
  ErrorLines().Write("lockd: " + status.ToString());
  return ExitCodeOf(status);
}

namespace {

constexpr const char* kFooter = R"(
A cluster of three on this machine, to try things out:
  lockd dev

The same step by step, as it is done on three machines:
  lockd genesis --out cluster.json --node n1=127.0.0.1:7101,127.0.0.1:7201 \
      --node n2=127.0.0.1:7102,127.0.0.1:7202 --node n3=127.0.0.1:7103,127.0.0.1:7203
  for n in n1 n2 n3; do lockd init --cluster cluster.json --name $n --dir data-$n; done
  for n in n1 n2 n3; do lockd run --cluster cluster.json --dir data-$n & done
  lockctl --endpoints 127.0.0.1:7201,127.0.0.1:7202,127.0.0.1:7203 status

Servers are added and replaced with `lockd join`, and removed with `lockctl member remove`.
`lockd doctor DIR` says what to do about a server that does not start.

Exit codes: 0 clean stop; 1 conflict: what is to be made is there already, or another process runs
as this node; 64 usage; 65 damaged data; 66 no such directory or file; 68 the cluster has removed
this server; 70 broken invariant; 71 a port cannot be had; 74 the disk failed; 75 the directory is
in use; 76 directory of another node, cluster or format, or made for other founders; 77 no
permission; 78 the configuration makes no sense.)";

std::string WhyNoTtl(const std::string& ms) {
  const bool is_too_short = std::chrono::milliseconds{std::stoll(ms)} < std::chrono::seconds{1};
  return is_too_short ? "no session has a TTL below 1s" : "";
}

CLI::App* AddDev(CLI::App& app, DevFlags& flags) {
  CLI::App* dev = app.add_subcommand(
      "dev", "Run a whole cluster on this machine with all doors open, and show how to use it");
  dev->footer(R"(
The servers listen on 127.0.0.1 only, without encryption or passwords. The first has the ports above,
and the others those that follow. For a port that is taken, a free one is used. A server that ends is
started again after 3 s. Ctrl-C ends all of them; the next start in the same folder finds their locks.

Exit codes: those of lockd (lockd --help); 1 if the folder holds something else; 69 if no server is
left; 75 if another `lockd dev` uses the folder.
)");
  dev->add_option("--dir", flags.directory, "Folder for data and logs; made at the first start")
      ->check(WhyNoFile)
      ->capture_default_str();
  dev->add_option("--servers", flags.servers, "How many servers a new cluster has (default 3)")
      ->check(CLI::IsMember({1, 3, 5, 7}));
  CLI::Option* free_ports =
      dev->add_flag("--free-ports", flags.has_free_ports, "Use any free ports, as tests need it");
  for (const auto& [name, port, help] :
       {std::tuple{"--port", &flags.port, "Port for lockctl and C++ clients"},
        std::tuple{"--redis-port", &flags.redis_port, "Port for Redis clients"},
        std::tuple{"--http-port", &flags.http_port, "Port for HTTP and the console"},
        std::tuple{"--zookeeper-port", &flags.zookeeper_port, "Port for ZooKeeper clients"},
        std::tuple{"--peer-port", &flags.peer_port, "Port for the other servers"}}) {
    dev->add_option(name, *port, help)
        ->transform(WithoutLeadingZeros)
        ->check(CLI::Range(1U, 65535U))
        ->excludes(free_ports)
        ->capture_default_str();
  }
  return dev;
}

CLI::App* AddGenesis(CLI::App& app, GenesisFlags& flags) {
  CLI::App* genesis = app.add_subcommand(
      "genesis", "Draw the ids of a new cluster and write its cluster file, once");
  genesis->add_option("--out", flags.out, "Cluster file to write; must not exist")->required();
  genesis
      ->add_option("--node", flags.nodes,
                   "NAME=PEER,CLIENT: a node, where other nodes reach it, and where clients do; "
                   "once for each of 1, 3, 5, ... nodes")
      ->required()
      ->take_all()
      ->delimiter('\0');
  genesis->add_option("--priority", flags.priorities,
                      "NAME=NUMBER: a leader hands over to a healthy node with a higher priority. "
                      "The default is 0, so name all but the far nodes; may be repeated");
  genesis->add_option("--alpha", flags.alpha, "Slots in flight at most (default 64)")
      ->transform(WithoutLeadingZeros);
  genesis
      ->add_option("--epoch", flags.epoch,
                   "Tokens begin no lower than this times 2^48, from 1 to 31. It is needed only if "
                   "earlier tokens were ahead of the clock in microseconds, and --from does not "
                   "show that")
      ->transform(WithoutLeadingZeros)
      ->check(CLI::Range(std::uint32_t{1}, kEpochMax));
  genesis
      ->add_option(
          "--from", flags.backup,
          "For `lockd restore`: the backup whose values and durable locks the cluster begins with")
      ->check(WhyNoFile);
  return genesis;
}

void AddAgain(CLI::App& command, bool& again) {
  command.add_flag("--again", again,
                   "Make the disk although a note beside the cluster file says that the node has "
                   "got one before. Only if no server has ever run on that one. It also accepts a "
                   "cluster file of release 0.6, whose cluster is being founded just now");
}

CLI::App* AddInit(CLI::App& app, InitFlags& flags) {
  CLI::App* init =
      app.add_subcommand("init", "Make a directory the disk of one of the cluster's nodes, once");
  init->add_option("--cluster", flags.cluster_file, "Cluster file")->required();
  init->add_option("--name", flags.name, "Which node of it")->required();
  init->add_option("--dir", flags.directory, "Directory to make; must not exist, or be empty")
      ->required();
  AddAgain(*init, flags.again);
  return init;
}

CLI::App* AddCerts(CLI::App& app, CertsFlags& flags) {
  CLI::App* certs = app.add_subcommand(
      "certs",
      "Make an authority, and certificates for TLS for each server and user. Run again, it keeps "
      "what is there and adds what is missing");
  certs->add_option("--cluster", flags.cluster_file, "Cluster file")->required();
  certs->add_option("--out", flags.out, "Folder for ca/, trust/, servers/NAME/ and users/NAME/")
      ->required();
  certs->add_option("--user", flags.users, "A user who gets a certificate; once for each");
  certs->add_option("--host", flags.hosts,
                    "A further name or IP address of all servers, such as that of a load balancer; "
                    "once for each");
  certs
      ->add_option(
          "--join", flags.joiners,
          "NAME or NAME=HOST,...: a new disk that `lockd join` is to make. Each time, this "
          "draws a node id, and makes a certificate for it in joined/NAME/")
      ->delimiter('\0');
  certs->add_option("--days", flags.days, "How long new certificates last")
      ->transform(WithoutLeadingZeros)
      ->check(CLI::Range(1, 3650))
      ->capture_default_str();
  certs->add_flag("--renew", flags.renew,
                  "Issue all certificates anew, with new keys. The authority stays");
  AddContact(*certs, flags.contact, "--tls");
  certs->footer(R"(
The cluster file names only the founders. With endpoints, the running cluster is asked who its members
are, so that servers that were added, replaced or moved get the certificates that they need.
)");
  return certs;
}

CLI::App* AddRestore(CLI::App& app, RestoreFlags& flags) {
  CLI::App* restore = app.add_subcommand(
      "restore",
      "Like init, for each node of a new cluster that takes the place of one that is lost. Tokens "
      "continue above all earlier ones. Sessions and their locks end with the old cluster; values "
      "and durable locks come from the backup");
  restore->footer(R"(
A new cluster in place of a lost one, whose servers must never start again:
  lockd genesis --from BACKUP --out cluster.json --node n1=127.0.0.1:7101,127.0.0.1:7201
  lockd restore --cluster cluster.json --name n1 --dir data-n1 --from BACKUP --stopped-for TIME

Exit codes: those of lockd (lockd --help); 75 if it is too early.
)");
  restore->add_option("--cluster", flags.cluster_file, "The new cluster's file")->required();
  restore->add_option("--name", flags.name, "Which node of it")->required();
  restore->add_option("--dir", flags.directory, "Directory to make; must not exist, or be empty")
      ->required();
  restore->add_flag("--abandon-longer-ttls", flags.abandons_longer_ttls,
                    "Go on although the backup has TTLs above --longest-ttl. Their clients may "
                    "still believe in locks that the new cluster gives to others: stop these "
                    "clients first, or have what the locks protect check tokens");
  restore
      ->add_option("--from", flags.backup,
                   "A backup of `lockctl snapshot save` or `lockd salvage`, if there is one: the "
                   "same as for `genesis`")
      ->check(WhyNoFile);
  restore
      ->add_option("--stopped-for", flags.stopped_for_ms,
                   "How long ago the last server of the old cluster stopped, such as 10m")
      ->required()
      ->transform(InMilliseconds);
  restore
      ->add_option("--longest-ttl", flags.longest_ttl_ms,
                   "The longest TTL of its sessions and leases. Until it has passed since the "
                   "stop, clients may "
                   "believe that they hold locks, and nothing is restored")
      ->transform(InMilliseconds)
      ->check(WhyNoTtl)
      ->default_str("24h");
  AddAgain(*restore, flags.again);
  return restore;
}

CLI::App* AddToken(CLI::App& app, TokenFlags& flags) {
  CLI::App* token = app.add_subcommand(
      "token", "Draw an access token for a user, and print it with its digest for the access file");
  token
      ->add_option(
          "--out", flags.out,
          "Write the token to this new file, which only its owner can read, and print only "
          "the digest")
      ->check(WhyNoFile);
  return token;
}

CLI::App* AddCheck(CLI::App& app, std::string& access_file) {
  CLI::App* check = app.add_subcommand(
      "check", "Check an access file before the servers get it: none starts with a wrong one");
  check->footer(
      "\nExit codes: 0 if a server would accept the file; 64 usage; 78 if it would not.\n");
  check->add_option("--access", access_file, "Access file")->required()->check(WhyNoFile);
  return check;
}

ExitCode Print(const std::string& text) {
  if (std::cout << text << std::flush) return ExitCode::kOk;
  return Complain({paxos::ErrorCode::kIo, "the output could not be written"});
}

ExitCode CheckAccessFile(const std::string& path) {
  const paxos::Result<Rules> rules = ReadRules(path);
  if (rules.has_value()) return Print(path + " is a valid access file\n");
  return Complain({paxos::ErrorCode::kInvalidArgument, rules.error().message()});
}

// Prints the help, the version, or what is wrong with the command line.
ExitCode Explain(const CLI::App& app, const CLI::ParseError& error) {
  if (error.get_exit_code() != 0 && app.get_subcommands().empty() && app.remaining_size() > 0) {
    std::string names;
    for (const CLI::App* command : app.get_subcommands({}))
      names += (names.empty() ? "" : ", ") + command->get_name();
    ErrorLines().Write("lockd: " + app.remaining().front() + " is no subcommand; there are " +
                       names);
    return ExitCode::kUsage;
  }
  return app.exit(error) != 0 ? ExitCode::kUsage : Print("");
}

int Main(int argc, char** argv) {
  CLI::App app("lockd: a node of Quorate's lock service");
  app.footer(kFooter);
  app.set_version_flag("-V,--version", std::string("lockd ") + paxos::cli::VersionAndCommit(),
                       "The version");
  app.require_subcommand(1);
  DevFlags dev_flags;
  GenesisFlags genesis_flags;
  InitFlags init_flags;
  CertsFlags certs_flags;
  RestoreFlags restore_flags;
  ServeFlags run_flags;
  JoinFlags join_flags;
  DoctorFlags doctor_flags;
  SalvageFlags salvage_flags;
  TokenFlags token_flags;
  std::string file_to_check;
  const CLI::App* dev = AddDev(app, dev_flags);
  const CLI::App* genesis = AddGenesis(app, genesis_flags);
  const CLI::App* init = AddInit(app, init_flags);
  const CLI::App* certs = AddCerts(app, certs_flags);
  const CLI::App* restore = AddRestore(app, restore_flags);
  AddRun(app, run_flags);
  const CLI::App* join = AddJoin(app, join_flags);
  const CLI::App* doctor = AddDoctor(app, doctor_flags);
  const CLI::App* salvage = AddSalvage(app, salvage_flags);
  const CLI::App* token = AddToken(app, token_flags);
  const CLI::App* check = AddCheck(app, file_to_check);
  const CLI::App* manual = app.add_subcommand("manual", "Print the manual page, for man(1)");
  const CLI::App* completion =
      app.add_subcommand("completion", "Print the script with which bash completes lockd");
  try {
    app.parse(detail::DropLineEnds(argc, argv), argv);
  } catch (const CLI::ParseError& error) {
    return static_cast<int>(Explain(app, error));
  }
  if (manual->parsed()) return static_cast<int>(Print(ManualOf(DescriptionOf(app))));
  if (completion->parsed()) return static_cast<int>(Print(CompletionOf(DescriptionOf(app))));
  if (dev->parsed()) return static_cast<int>(Dev(dev_flags));
  if (genesis->parsed()) return static_cast<int>(Genesis(genesis_flags));
  if (init->parsed()) return static_cast<int>(Init(init_flags));
  if (certs->parsed()) return static_cast<int>(Certs(certs_flags));
  if (restore->parsed()) return static_cast<int>(Restore(restore_flags));
  if (join->parsed()) return static_cast<int>(Join(join_flags));
  if (doctor->parsed()) return static_cast<int>(Doctor(doctor_flags));
  if (salvage->parsed()) return static_cast<int>(Salvage(salvage_flags));
  if (token->parsed()) return static_cast<int>(MakeToken(token_flags));
  if (check->parsed()) return static_cast<int>(CheckAccessFile(file_to_check));
  return static_cast<int>(Run(run_flags));
}

}  // namespace

int RunLockd(int argc, char** argv) {
  paxos::cli::BeginProgram("lockd");
  return paxos::cli::ExitCodeOfMain([&] { return Main(argc, argv); });
}

}  // namespace lockservice
