// What deployments of a state machine have in common, whether its servers are lone services or
// hosts: their options, their clients, the operator's checks, and the judges of calls.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "quorate/admin.h"
#include "quorate/client.h"
#include "sim/machine/machine.h"
#include "sim/real/call_judge.h"
#include "sim/real/client_pace.h"
#include "sim/real/deployment.h"
#include "sim/real/disasters.h"
#include "sim/real/instance_judge.h"
#include "sim/real/lasting_client.h"
#include "sim/real/subscriber.h"

namespace paxos::sim::real {

template <class T>
Status StatusOf(const Result<T>& result) {
  return result ? Status::Ok() : result.error();
}

// Three lone services, and perhaps a read replica.
std::unique_ptr<Deployment> MakeServices(World& world, MachineTest<> test);
// Three or four hosts with a few groups, with a journal or without.
std::unique_ptr<Deployment> MakeHosts(World& world, MachineTest<> test);

// Six hosts, two operators, and disasters after which groups are restored.
std::unique_ptr<Deployment> MakeFleet(World& world, MachineTest<> test);

class MachineDeployment : public Deployment {
 public:
  [[nodiscard]] std::size_t groups() const final { return judges_.size(); }
  std::vector<Command> CommandsOf(const Fault& fault) override;
  Status CheckReady() const final;
  Result<Visit> VisitServer(const Server& server) const final;
  Status HoldLevel() const final;
  Status ReleaseLevel() const final;
  Status Verify() const final;
  void Judge() const final;
  Status FindContradiction() const final;
  [[nodiscard]] bool HaveAllHeardSince(Time time) const final;
  Status BackUpAll(const std::string& folder) const final;
  Status Rescue(const Disaster& disaster) const final;

 protected:
  MachineDeployment(World& world, MachineTest<> test, std::size_t groups);

  static void LogToTrace(service::Severity severity, const std::string& line);
  static std::string FirstNameOf(std::size_t group) { return "g" + std::to_string(group); }
  [[nodiscard]] virtual std::string NameOf(std::size_t group) const { return FirstNameOf(group); }
  // On a server's disk.
  [[nodiscard]] virtual std::string DirectoryOf(std::size_t group) const = 0;
  static std::string FileOf(const std::string& folder, std::size_t group) {
    return folder + "/" + FirstNameOf(group) + ".backup";
  }
  [[nodiscard]] virtual std::string HolderOf(const Server& server) const { return server.name(); }
  // Empty without TLS.
  [[nodiscard]] virtual std::string FolderOfCertificate(const std::string& holder) const;
  [[nodiscard]] std::unique_ptr<ServiceMachine> MakeMachine(const Server& server,
                                                            std::size_t group) const;
  // For a replica of an instance that is lost.
  [[nodiscard]] std::unique_ptr<ServiceMachine> MakeLeftMachine() const;
  // For a group that no client calls.
  [[nodiscard]] std::unique_ptr<ServiceMachine> MakeUnwatchedMachine(const Server& server) const;
  [[nodiscard]] CallJudge& JudgeOf(std::size_t group) const { return judges_.at(group); }
  [[nodiscard]] service::ServiceOptions DrawServiceOptions(const Server& server) const;
  // Has the fences of that group judged.
  void WatchFences(std::size_t group, service::ServiceOptions& options) const;
  [[nodiscard]] virtual service::ClientOptions OptionsOfUser(const std::string& user) const;
  using AdminWork = std::function<Status(service::AdminClient&)>;
  Status AsAdmin(const AdminWork& work) const;

  // For a server, several times a second: fails the run if a replica has ended without a cause.
  void OnVerdicts(Server& server, const std::map<std::string, ServerVerdict>& verdicts) const;
  // Sends one call or question. `on_end` is told how it has ended, and whether the group has served
  // it, which a refusal may mean too.
  using OnEnd = std::function<void(const Status& status, bool is_served)>;
  void Send(service::Client& client, std::size_t group, bool is_question, Random& random,
            const OnEnd& on_end) const;
  [[nodiscard]] bool has_questions() const { return test_.draw_question != nullptr; }
  // Until World::is_closing, with a thread for each group, and perhaps also a subscriber.
  using OptionsOfGroup = std::function<service::ClientOptions(std::size_t group)>;
  void KeepAsking(std::size_t client, const OptionsOfGroup& options_of) const;
  // Another stream in each process.
  [[nodiscard]] Random DrawsOfProcess(std::uint64_t stream) const;

  World& world_;
  const bool has_tls_;

 private:
  // With machines that are ready for use.
  [[nodiscard]] MachineTest<> OpenedTest() const;
  std::string Draw(bool is_question, Random& random) const;
  void AskLocal(service::Client& client, CallJudge& judge, Random& random) const;
  [[nodiscard]] bool has_subscribers() const { return !subscribers_.empty(); }
  void KeepAsking(const ClientPace& pace, LastingClient& client) const;
  Status SalvageGroup(const Disaster& disaster, std::size_t group, const Remains& remains) const;
  Status ForAll(const Result<service::AdminClient::Names>& done) const;
  Status VerifyGroup(std::size_t group) const;
  Status BackUp(std::size_t group) const;
  Status CheckReady(const service::Survey& survey) const;
  using GroupWork = std::function<Status(const service::ClientOptions&)>;
  Status AsAdminIn(std::size_t group, const GroupWork& work) const;

  const MachineTest<> test_;
  mutable std::deque<CallJudge> judges_;
  mutable std::deque<FenceJudge> fences_;
  mutable std::deque<Subscriber> subscribers_;  // of each group, for the first two clients
};

}  // namespace paxos::sim::real
