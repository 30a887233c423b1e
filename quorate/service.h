// One server of a replicated service: your state machine, its sessions, the TCP ports and the disk,
// on a thread of their own or on your io_context. docs/embed/guide.md begins with a whole program.
// For many services in one process, see host.h.
//
//   Service::Init({.directory = "data"}, {"shop", "a", {"a=...", "b=...", "c=..."}});    once
//   auto service = Service::Start({.directory = "data"}, std::make_unique<Shop>());
//   Result<std::string> reply = (*service)->Call("sell 1").get();
//
// A service is also a client of its cluster (client.h), so the program that runs it can call it on
// any server, whichever leads. Any thread may call it. The state machine belongs to the service:
// reach it only through Call and Ask.
#pragma once

#include <memory>

#include "quorate/client.h"
#include "quorate/machine.h"
#include "quorate/options.h"

namespace paxos::service {

struct Setup;
namespace detail {
struct LaunchOptions;
class Seat;
struct ServiceLaunch;
}  // namespace detail

class Service final : public Client {
 public:
  // Init, Start and Join wait for as long as the certificate in ServiceOptions::tls is not valid
  // yet, and log why.

  // Makes the data directory of a founder, once. A server that has lost its disk must come back by
  // Join instead [N1]. If it fails or is interrupted, call it again. ErrorReason::kExists: the
  // directory is not empty, for example because the interrupted call had finished it.
  static Status Init(const ServiceOptions& options, const Founding& founding);

  // Returns once the log is replayed and the ports are open. `machine` is in its first state.
  // A new founder takes part only once all founders run, and ends if they know of an earlier disk.
  static Result<std::unique_ptr<Service>> Start(const ServiceOptions& options,
                                                std::unique_ptr<ServiceMachine> machine);

  // Makes the data directory of a new server, starts it, and has the cluster add it. Returns once
  // it votes and the server that it replaces is removed. If it fails or is interrupted, call it
  // again. From then on, Start will do. With ServiceOptions::io, another thread must run that.
  static Result<std::unique_ptr<Service>> Join(const ServiceOptions& options,
                                               const Joining& joining,
                                               std::unique_ptr<ServiceMachine> machine);

  // Stops it. Not from a callback or from the state machine. On the program's io_context it
  // ends at once, and its own session may last until it expires. For a leader to hand over, call
  // Stop first, and let the service end.
  ~Service() override;

  // It shows a change within a tenth of a second. In an idle group of a Host, the times and ages in
  // it may be a second old. With over 128 groups on a reactor, all but the role, the leader and the
  // members may be two seconds old. It does not wait, also not for a state machine that hangs. Once
  // the service has ended, for whatever reason, the role is kFailed.
  [[nodiscard]] NodeStatus status() const;
  // As fresh, in Prometheus' text format, for the program's own /metrics.
  [[nodiscard]] std::string metrics() const;

  // Asks it to end, and returns at once. A leader first hands over. Then the server saves its
  // state, within `tuning.stop_time_max`, so that the next start has nothing to replay.
  void Stop();
  // Waits until it has ended, and its ports and its directory are free. Ok after Stop or a signal.
  // kNotFound: the cluster has removed it. Any other error: it has failed. Both are logged too.
  // With ServiceOptions::io, another thread must run that.
  Status Wait();

 private:
  friend struct detail::ServiceLaunch;

  Service();
  static Result<std::unique_ptr<Service>> Start(const detail::LaunchOptions& options,
                                                const Setup& setup,
                                                std::unique_ptr<ServiceMachine> machine);
  Status BecomeMember(const Setup& setup, const Log& log);

  std::unique_ptr<detail::Seat> seat_;
};

}  // namespace paxos::service

namespace quorate {
using paxos::service::Service;
}  // namespace quorate
