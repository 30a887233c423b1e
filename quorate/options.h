// How a service and its clients are set up. Only the first field of each has to be given, and
// `tuning` is for experts.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/service/log.h"
#include "paxos/members/change.h"
#include "paxos/session/client_validity.h"
#include "paxos/session/server_options.h"
#include "quorate/transport.h"
#include "storage/storage_options.h"

namespace boost::asio {
class io_context;
}

namespace paxos::service {

namespace detail {
class SharedConnections;
}

// For a call that may wait for ever.
inline constexpr Duration kNoTimeLimit = Duration::max();

struct ServiceOptions {
  // The server's data directory. It holds all that the server knows, its addresses too.
  std::string directory{};

  // SIGINT and SIGTERM stop the service, and the program's handlers are put back when it ends.
  // Start refuses a second service or host of the process that asks for this.
  bool stops_at_signals = false;

  // A folder that IssueCertificate made for this server (certificates.h). All connections are
  // encrypted then, and each side has to show a certificate. Changed files are read again.
  std::string tls{};
  // Without `tls`, whoever reaches the ports can read and write everything, and change the members.
  // So a server refuses to listen beyond loopback, unless this says that the network is trusted.
  bool trusts_network = false;

  // Where it listens, if not at the addresses that its directory was made with: "0.0.0.0:7101"
  // behind a NAT, for example, or new ones after an UpdateMember.
  std::string peer_listen{};
  std::string client_listen{};

  // Raise it in a program whose calls or snapshots older programs would not understand, and use the
  // new ones only where `context.levels.machine` has reached it. That happens once all servers run
  // such a program [U1].
  std::uint32_t machine_level = 1;

  // As ClientOptions::timeout, for the calls of the service itself.
  Duration call_timeout = std::chrono::seconds{10};

  // Null: nothing is logged.
  Log log = LogToStderr;

  // Time-outs and bounds. The service itself sets who the node and its members are, its levels, and
  // its seeds. `replica.alpha` counts only for Init. Other `sessions` take effect once all
  // servers have them. `election_timeout`, `call_bytes_max` and `read_lease` count more than this.
  SessionServerOptions tuning{};
  storage::StorageOptions storage{};

  // Above 0, such as 250 ms on all servers: the leader answers questions without asking the others.
  // Answers then depend on clocks; see ReplicaOptions::read_lease, which this sets.
  Duration read_lease{};

  // The program's own io_context, which must outlive the service. Null: it has threads of its own.
  // Any number of threads may run `io`, and no handler there may block for long, or the other
  // servers take this one for dead. A service that has ended leaves no work on `io`, and takes no
  // more calls.
  boost::asio::io_context* io = nullptr;
  // Is told what Service::Wait will return, like a Callback. It must not destroy the service. It
  // may be called before Start or Join has returned, and by the destructor.
  std::function<void(const Status& why)> on_end{};

  // For Service::Start, when so many servers have new addresses that no majority could agree on an
  // UpdateMember. Each is "NAME=ADDRESS_FOR_SERVERS,ADDRESS_FOR_CLIENTS", or has the node's id for
  // its name, and counts more than what the log says. The start reads the log twice, and needs a
  // writable TMPDIR. Never start a copy of a directory that was left behind [N1].
  std::vector<std::string> moved{};

  // A forked copy of the process calls Snapshot(), while the server goes on. So the state may be
  // large. The copy has one thread and no open files: Snapshot() must take no lock, the allocator
  // must bear a fork, as glibc's does, and the program must not reap children that it did not make.
  // A copy that writes nothing for 30 s is killed, or later if the process uses much memory.
  bool forks_for_snapshots = false;

  // Servers that the quorum does not need get their entries up to this time later, and sync them
  // together (TcpTransportOptions::spare_delay). At most a quarter of a heartbeat interval is used.
  // A Host that is short of CPU stretches it to several slots' time, at most half a second.
  Duration spare_delay = std::chrono::milliseconds{4};

  // ---- These are called on the service's loop, like a Callback, perhaps before Start returns.
  // This server has begun to lead, and its state has all that earlier leaders did. `fence` is above
  // that of every earlier leader of the cluster. It may have been deposed without knowing it, so
  // let whatever it writes to refuse lower fences. None: it has ceased to lead, or ends. That waits
  // for a busy state machine, and `on_lead_lost` does not.
  std::function<void(std::optional<std::uint64_t> fence)> on_lead{};
  // The members, once at the start, and after each change that this server learns of.
  std::function<void(const MembersStatus& members)> on_members{};
  // As in ClientOptions, for the calls of the service itself, and on the loop of these calls.
  std::function<void(const StateChange& change)> on_session{};

  // While the state machine is busy for more than about 10 ms, a standby thread keeps the server
  // voting and leading. The machine, `on_lead` and `on_members` stay on one thread. If this is
  // false, and with `io`, the other servers take this one for dead during a long call. On a
  // Host, it lets a slow machine move to the threads for machines.
  bool has_standby_thread = true;

  // This server has ceased to lead, or ends. It is called before each `on_lead` without a fence,
  // and does not wait for a busy state machine. So it may run on another thread, beside the
  // machine: touch only what is safe there, such as an atomic flag or a std::stop_source.
  std::function<void()> on_lead_lost{};

  // An address such as "0.0.0.0:7280", at which one more thread serves /metrics, /readyz and /livez
  // in plain HTTP. Whoever reaches it sees names and figures, but no data, and can change nothing.
  std::string http{};

  // Followers that have not heard their leader for one to two times this elect another. Heartbeats
  // go five times as often. Give all servers the same, at least ten times their longest round trip.
  // 0: as in `tuning`, 250 ms.
  Duration election_timeout{};
  // The largest call or question, up to 4 MiB, and the same on all servers. Init and Restore fit
  // the cluster to it, and later it can be at most about what they were given. See also
  // ClientOptions::call_bytes_max. 0: as in `tuning`, 128 KiB.
  std::size_t call_bytes_max = 0;

  // Makes the connections between the servers, in place of TCP. Clients keep to TCP. Not on a Host.
  // A server is a client too, when it joins or passes a call on to the leader. So the servers must
  // still reach each other's addresses for clients.
  std::shared_ptr<net::PeerTransport> transport{};
};

// For Service::Init. Each founder is given the same `cluster` and `servers`.
struct Founding {
  // It keeps clusters apart. Give each one a name of its own, also one that you make anew.
  std::string cluster{};
  // The name of this server.
  std::string self{};
  // All founders, each as "NAME=ADDRESS_FOR_SERVERS,ADDRESS_FOR_CLIENTS".
  std::vector<std::string> servers{};
};

// For Service::Join.
struct Joining {
  // The new server, as "NAME=ADDRESS_FOR_SERVERS,ADDRESS_FOR_CLIENTS".
  std::string self{};
  // Where clients reach the cluster, as in ClientOptions.
  std::string servers{};
  // The name of the server whose place it takes, dead or alive; empty: the cluster grows. The new
  // server may have the same name and addresses, and gets the old one's priority as leader.
  std::string replaces{};
  // As in ClientOptions.
  std::string cluster{};
  // It serves reads and subscriptions, and gets no vote until Client::Promote. It replaces nobody.
  bool is_read_replica = false;
};

struct ClientOptions {
  // The addresses for clients of some servers, with commas. It learns those of the others.
  // If the first is a read replica, reads stay there.
  std::string servers{};

  // A folder that IssueCertificate made for a user.
  std::string tls{};
  // The name that the cluster must have. Empty: it keeps to the first one that answers. The
  // servers of a Host need the name of the group here, unless both sides have certificates for this
  // group alone.
  std::string cluster{};

  // A call or a question fails if it has no answer after so long.
  Duration timeout = std::chrono::seconds{10};
  // How long the cluster keeps the session of a client that it no longer hears.
  std::chrono::milliseconds session_ttl = std::chrono::seconds{30};

  // Null: nothing is logged.
  Log log = LogToStderr;

  // The program's own io_context, which must outlive the client, and has work while that exists.
  // Callbacks run there, one at a time. Null: the client has a thread of its own.
  boost::asio::io_context* io = nullptr;

  // Is told, like a Callback, what becomes of the session, which the first call opens. From
  // kJeopardy on, the state machine may have been told that it has ended (OnSessionsEnd), so stop
  // using what you hold in it. kSafe or kLost follows. After kLost, the next call opens another.
  std::function<void(const StateChange& change)> on_session{};

  // In options from GroupsClient::OptionsOf or AdminClient::OptionsOf: the connections of that
  // object, which the client then uses. Null: it has connections of its own.
  std::shared_ptr<detail::SharedConnections> shared{};

  // A larger call or question is refused at once. Raise it to no more than all servers take
  // (ServiceOptions::call_bytes_max). A server refuses a call that fits none of its slots.
  std::size_t call_bytes_max = std::size_t{128} << 10;
};

}  // namespace paxos::service

namespace quorate {
using paxos::Duration;
using paxos::SessionState;
using paxos::StateChange;
using paxos::service::ClientOptions;
using paxos::service::Founding;
using paxos::service::Joining;
using paxos::service::kNoTimeLimit;
using paxos::service::Log;
using paxos::service::LogToStderr;
using paxos::service::ServiceOptions;
using paxos::service::Severity;
}  // namespace quorate
