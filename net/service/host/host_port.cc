#include "net/service/host/host_port.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "net/service/certificates.h"
#include "net/service/protocol.h"

namespace paxos::service::detail {
namespace {

// Whoever is no administrator stays long enough to be told so.
constexpr Duration kVisitorsPatience = std::chrono::seconds{5};

}  // namespace

class HostPort::Visitor final : public net::detail::ClientListener::Client {
 public:
  explicit Visitor(HostPort& owner) : owner_(owner), patience_(owner.loop_.runtime()) {}

  void Answer(const Status& status, HostInfo host = {}) {
    is_waiting_ = false;
    const HostResponse response{status.code(), status.message(), std::move(host)};
    connection().Send(FrameType::kClientResponse, group_, [&](std::string* out) {
      BinaryWriter(out, VersionOfGroup(group_)).Write(response);
    });
  }

 private:
  void OnOpened() override {
    if (!owner_.host_.options.tls.empty())
      who_ = connection().certified().value_or(net::Certified{});
    if (const Status may = CheckIsAdmin(); !may.ok())
      patience_.SetAfter(kVisitorsPatience, [this, may] { connection().Close(may); });
  }

  [[nodiscard]] Status CheckIsAdmin() const {
    if (who_.user == kAdminUser && !who_.groups.empty()) return Status::Ok();
    return {ErrorCode::kNotPermitted,
            "a host is administered with a certificate of user admin for many groups"};
  }

  [[nodiscard]] Status Check(const Result<HostRequest>& request) const {
    if (Status may = CheckIsAdmin(); !may.ok()) return may;
    if (!request)
      return {ErrorCode::kInvalidArgument, "this host does not know that request: upgrade it"};
    const bool only_reads = std::holds_alternative<DescribeHost>(request->body);
    if (only_reads && request->group.empty()) return Status::Ok();
    if (Status named = CheckGroupName(request->group); !named.ok()) return named;
    if (!net::detail::NamesGroup(who_, request->group))
      return {ErrorCode::kNotPermitted, "the certificate does not name " + request->group};
    if (only_reads || owner_.supervisor_ != nullptr) return Status::Ok();
    return {ErrorCode::kInvalidArgument, "this host has no factory (HostOptions::make_machine)"};
  }

  Status OnRequest(const Frame& frame) override {
    if (std::exchange(is_waiting_, true))
      return {ErrorCode::kInvalidArgument, "it has not waited for its answer"};
    group_ = std::min(frame.group, kReasonsGroup);
    const Result<HostRequest> request = Decode<HostRequest>(frame.payload);
    if (const Status checked = Check(request); !checked.ok())
      Answer(checked);
    else if (const auto* page = std::get_if<DescribeHost>(&request->body))
      Answer(checked, owner_.Describe(who_, request->group, *page));
    else
      owner_.Order(id(), *request);
    return Status::Ok();
  }

  Status MayBackUp(const paxos::detail::BackupRequest& /*request*/) override {
    return {ErrorCode::kInvalidArgument, "a host has no state of its own"};
  }
  void OnGone() override {}

  HostPort& owner_;
  net::Timer patience_;
  net::Certified who_{.user = kAdminUser, .groups = {"*"}};  // as everybody is without TLS
  std::uint32_t group_ = 0;                                  // of its frames
  bool is_waiting_ = false;
};

HostPort::HostPort(net::detail::Loop& loop, const Launcher::Parts& host, Supervisor* supervisor)
    : loop_(loop),
      host_(host),
      supervisor_(supervisor),
      listener_([this] { return std::make_unique<Visitor>(*this); },
                [log = WithoutExceptions(host.options.log)](const std::string& remote,
                                                            const Status& why) {
                  log(Severity::kWarning,
                      "client " + remote + ": " + net::detail::WithoutControls(why.message()));
                },
                nullptr) {}

Status HostPort::Open() {
  const std::optional<net::ListenerOptions> options = host_.network.OwnListenerOptions();
  if (!options) return Status::Ok();
  return listener_.Open(
      loop_.runtime(), *options,
      GreetingOf(
          {.role = net::Role::kPeer, .cluster = net::detail::kHostCluster, .node = NodeId{1}}));
}

HostInfo HostPort::Describe(const net::Certified& who, const std::string& group,
                            const DescribeHost& page) const {
  const std::vector<std::string> names = group.empty() ? host_.groups.Names() : std::vector{group};
  HostInfo info{.self = host_.self, .has_factory = supervisor_ != nullptr};
  for (const std::string& name : names) {
    if (!net::detail::NamesGroup(who, name)) {
      ++info.hidden;
    } else if (name > page.after && info.replicas.size() < kReplicasPerPage) {
      if (auto replica = host_.groups.Describe(name)) info.replicas.push_back(*std::move(replica));
    }
  }
  if (!group.empty() || !page.after.empty()) return info;
  for (const auto& [name, is_kept] : host_.directory.given_up()) {
    if (!net::detail::NamesGroup(who, name)) continue;
    info.given_up.push_back(name);
    if (is_kept) info.set_aside.push_back(name);
  }
  return info;
}

void HostPort::Order(ConnectionId from, const HostRequest& request) {
  // A tool that is killed and run again must see what its first run has ordered.
  if (std::holds_alternative<FoundReplica>(request.body) ||
      std::holds_alternative<JoinReplica>(request.body))
    host_.groups.Expect(request.group);
  const auto answer = [this, from](const Status& outcome) {
    loop_.Post([this, from, outcome] {
      if (auto* visitor = listener_.Find<Visitor>(from)) visitor->Answer(outcome);
    });
  };
  std::visit(
      [&]<class Body>(const Body& body) {
        if constexpr (!std::is_same_v<Body, DescribeHost>)
          supervisor_->Post(
              request.group, [body](SupervisedGroup& group) { return group.Obey(body); }, answer);
      },
      request.body);
}

}  // namespace paxos::service::detail
