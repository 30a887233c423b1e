// A client of a service (service.h). It finds the leader, and repeats each call until it has the
// answer; the call takes effect once [X1]. Any thread may call it.
//
//   auto client = Client::Make({.servers = "10.0.0.1:7201,10.0.0.2:7201"});
//   Result<std::string> reply = (*client)->Call("add one").get();
//
// Each function comes with a future and with a callback. Status::IsSafeToRetry says whether to make
// a call again. These are the errors:
//   kTimeout          No answer came in time. A call may have taken effect, or may still do so.
//   kOverloaded       A bound was reached. Nothing was done; try again later.
//   kInvalidArgument  It was refused, and the message says why. Nothing was done. (Future::get also
//                     gives this code where it must not wait. The call goes on then.)
//   kInternal         The call has taken effect, but its reply was too large to be sent.
//   kUnavailable      The client is being destroyed, or is a Service that has ended on the
//                     program's io_context. The callback is called at once, on the caller's
//                     thread, and must not try again.
//
// Calls that are under way together may take effect in any order.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/service/future.h"
#include "net/service/local_answer.h"
#include "net/service/options.h"
#include "paxos/members/change.h"
#include "paxos/node_status.h"

namespace paxos::service {

class Client {
 public:
  // Starts the client. It connects when it is first used.
  static Result<std::unique_ptr<Client>> Make(const ClientOptions& options);
  // Ends what has no answer yet with kTimeout, and closes the session. Not from a callback. On
  // the program's io_context, it calls those callbacks itself, and does not wait for the cluster.
  virtual ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // What ServiceMachine::Apply replies. A call has at most 128 KiB, and a reply 4 MiB.
  Future<std::string> Call(std::string call);
  void Call(std::string call, Callback<std::string> on_end);

  // What ServiceMachine::Answer says. It sees every call that was answered before [R1].
  Future<std::string> Ask(std::string question);
  void Ask(std::string question, Callback<std::string> on_end);

  // The same from the state of the server that the client is connected to: at once, also without a
  // majority, and with the age of that state [R2]. But unless this is known to be below `max_age`,
  // the server reads as for Ask, and says the age 0.
  Future<LocalAnswer> AskLocal(std::string question, std::optional<Duration> max_age = {});
  void AskLocal(std::string question, std::optional<Duration> max_age,
                Callback<LocalAnswer> on_end);

  // Of the server that the client is connected to, also if there is no leader. To ask a certain
  // server, make a new client with its address alone.
  Future<NodeStatus> AskForStatus();
  void AskForStatus(Callback<NodeStatus> on_end);
  Future<MembersStatus> AskForMembers();
  void AskForMembers(Callback<MembersStatus> on_end);

  // ---- members [M1]. These end when the change is complete, however long that takes, with a
  // sentence that says what is true then. What they wait for is logged. A new server is added by
  // Service::Join.
  //
  // If a server of that name is still joining, Remove takes that back.
  Future<std::string> Remove(std::string name);
  void Remove(std::string name, Callback<std::string> on_end);
  // Makes that server the leader.
  Future<std::string> HandOver(std::string name);
  void HandOver(std::string name, Callback<std::string> on_end);
  // Any change of paxos/members/change.h, such as a new address or a priority.
  Future<std::string> ChangeMembers(MemberChange change);
  void ChangeMembers(MemberChange change, Callback<std::string> on_end);

 protected:
  Client();
  // `cluster`: the one to keep to; 0 leaves that to `options`.
  Status Open(const ClientOptions& options, ClusterId cluster);
  // From any thread but the client's own; more than once does no harm.
  void Close();
  // The same without waiting, from any thread.
  void BeginToClose();

 private:
  class Running;
  std::unique_ptr<Running> running_;
};

}  // namespace paxos::service
