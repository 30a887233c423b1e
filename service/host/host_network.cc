#include "service/host/host_network.h"

#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "service/common/protocol.h"
#include "service/files/authority_folder.h"
#include "service/host/budgets.h"

namespace paxos::service::detail {
namespace {

// Of kDescriptorsPerGroup: what a group may have at each port, however full that is. Its own
// servers come to both.
constexpr std::size_t kConnectionsPerGroup = 5;
// At the port for servers, beyond those.
constexpr std::size_t kFurtherPeers = 128;
// The host's own, and some for the program.
constexpr std::size_t kOtherDescriptors =
    2 * net::detail::kNewcomersMax + kFurtherPeers + kTableDescriptors + 128;
// Of kDescriptorsPerGroup: for files, which is all that a group on trunks needs.
constexpr std::size_t kFilesPerGroup = 16;

}  // namespace

void RaiseDescriptorLimit(const HostOptions& options, std::size_t groups) {
  const std::size_t wanted = PlannedGroups(options, groups) * kDescriptorsPerGroup +
                             options.clients_max + kOtherDescriptors;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= wanted) return;
  limit.rlim_cur = std::min<rlim_t>(wanted, limit.rlim_max);
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

HostNetwork::HostNetwork(net::Runtime& runtime, const HostOptions& options, MemberInfo self,
                         std::shared_ptr<const net::detail::RetiredNames> retired)
    : runtime_(runtime), options_(options), self_(std::move(self)), retired_(std::move(retired)) {}

// Services that have ended still hold the trunks.
HostNetwork::~HostNetwork() {
  if (trunks_ != nullptr) trunks_->Close();
  if (calls_ != nullptr) calls_->trunks()->Close();
}

Status HostNetwork::ListenForPeers() {
  const std::size_t peers_max = GroupsMaxOf(options_) * kConnectionsPerGroup + kFurtherPeers;
  return peers_.emplace(runtime_, PortAt(options_.peer_listen, peers_max)).Open();
}

Status HostNetwork::Open(CertificateWatch::ListGroups groups) {
  using net::detail::Trunks;
  Status status = LoadCertificate(std::move(groups));
  if (status.ok())
    status =
        clients_.emplace(runtime_, PortAt(options_.client_listen, options_.clients_max)).Open();
  if (!status.ok() || (!options_.tls.empty() && tls_ == nullptr)) return status;
  // The program's log may block, which the turns of trunks must not.
  const auto warn = [&runtime = runtime_, log = log_](const std::string& line) {
    runtime.Post([log, line] { log(Severity::kWarning, line); });
  };
  const auto of_peers = Trunks::Start(runtime_.io(), {Trunks::Use::kPeers, tls_, &*peers_, warn});
  if (!of_peers) return of_peers.error();
  trunks_ = *of_peers;
  const auto of_clients =
      Trunks::Start(runtime_.io(), {Trunks::Use::kClients, tls_, &*clients_, warn});
  if (!of_clients) return of_clients.error();
  calls_ = std::make_shared<SharedConnections>(*of_clients, tls_);
  calls_->LeaveReloadsToOwner();
  return Status::Ok();
}

// Release 0.4 has ignored whatever else lay beside the groups' folders.
Status HostNetwork::LoadCertificate(CertificateWatch::ListGroups groups) {
  if (options_.tls.empty()) return Status::Ok();
  const std::optional<net::Certified> found = CertifiedIn(options_.tls);
  if (!found && IsThere(options_.tls + "/tls.key")) {
    const auto damaged = net::Tls::Load(options_.tls);
    if (!damaged)
      log_(Severity::kError, "this host has no certificate: " + damaged.error().message());
  } else if (options_.make_machine && (!found || found->groups.empty())) {
    log_(Severity::kWarning, "this host has no certificate of its own in " + options_.tls +
                                 ", so quoratectl cannot manage it: issue one with `quoratectl "
                                 "certs host`, and restart");
  }
  const net::Certified who = found.value_or(net::Certified{});
  if (who.groups.empty()) return Status::Ok();
  if (who.host != self_.name) {
    return {ErrorCode::kInvalidArgument, options_.tls + " has the certificate of " +
                                             ShortText(who) + ", and this is host " + self_.name +
                                             ": give each host its own folder"};
  }
  const auto tls = net::Tls::Load(options_.tls);
  if (!tls) return tls.error();
  tls_ = *tls;
  tls_->Refuse(retired_);
  const auto on_reload = [this, before = who](const Status& /*outcome*/) mutable {
    const net::Certified after = tls_->identity().value_or(before);
    for (const std::string& pattern : std::exchange(before, after).groups) {
      if (net::detail::NamesGroup(after, pattern)) continue;
      log_(Severity::kWarning, "the new certificate lacks " + pattern +
                                   ". Groups that it does not name get no new connections here: "
                                   "move them away, or issue it again");
    }
  };
  const auto relying = [this, all = std::move(groups)] {
    std::vector<std::string> names = all();
    std::erase_if(names,
                  [this](const std::string& name) { return TlsFolderOf(name) != options_.tls; });
    return names;
  };
  certificate_watch_.emplace(runtime_, tls_, options_.tls, log_, on_reload, relying);
  return Status::Ok();
}

net::detail::SharedPort::Options HostNetwork::PortAt(const std::string& address,
                                                     std::size_t connections_max) const {
  return {*net::ParseAddress(address), connections_max, kConnectionsPerGroup,
          std::bind_front(log_, Severity::kWarning)};
}

std::string HostNetwork::TlsFolderOf(const std::string& group) const {
  if (options_.tls.empty()) return {};
  const std::string own = options_.tls + "/" + group;
  std::error_code is_missing;
  return tls_ == nullptr || std::filesystem::is_directory(own, is_missing) ? own : options_.tls;
}

std::function<std::string()> HostNetwork::ObstacleOfHost() const {
  return [tls = tls_, needs_one = !options_.tls.empty() && options_.make_machine]() -> std::string {
    if (tls == nullptr) return needs_one ? "this host has no certificate" : "";
    return tls->TimeUntilExpiry() <= Duration{} ? "this host's certificate has expired" : "";
  };
}

HostedGroup::Ports HostNetwork::PortsFor(const std::string& tls_folder) {
  if (tls_folder != options_.tls) return {&*peers_, &*clients_, self_, retired_};
  return {&*peers_, &*clients_, self_, retired_, trunks_, calls_};
}

std::optional<net::ListenerOptions> HostNetwork::OwnListenerOptions() {
  if (trunks_ == nullptr) return std::nullopt;
  return net::ListenerOptions{
      .address = *net::ParseAddress(options_.client_listen),
      .connection = ClientConnectionOptions(),
      .tls = tls_ != nullptr ? tls_->ForGroup(std::nullopt, net::detail::kHostCluster) : nullptr,
      .admits_plain_from_loopback = false};
}

std::size_t HostNetwork::GroupsMax() const {
  const std::size_t fixed = options_.clients_max + kOtherDescriptors;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return GroupsMaxOf(options_);
  const rlim_t most = options_.groups_max > 0 ? limit.rlim_cur : limit.rlim_max;
  const std::size_t left = std::max<std::size_t>(most, fixed) - fixed;
  return std::min(GroupsMaxOf(options_), left / kFilesPerGroup);
}

// [D2] A group that cannot open a file has failed, so none is started that might take the last.
// Direct links share what the files leave: a third for each port, and a third for dialing.
Status HostNetwork::MakeRoomFor(std::size_t groups, std::size_t on_trunks) {
  if (groups > GroupsMaxOf(options_)) {
    return {ErrorCode::kOverloaded, "the host has its " + std::to_string(GroupsMaxOf(options_)) +
                                        " groups: raise HostOptions::groups_max"};
  }
  if (options_.groups_max == 0) RaiseDescriptorLimit(options_, groups);
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return Status::Ok();
  const std::size_t each = on_trunks == groups ? kFilesPerGroup : kDescriptorsPerGroup;
  const std::size_t fixed = options_.clients_max + kOtherDescriptors;
  if (const std::size_t needed =
          fixed + on_trunks * kFilesPerGroup + (groups - on_trunks) * kDescriptorsPerGroup;
      limit.rlim_cur < needed) {
    return {
        ErrorCode::kOverloaded,
        "with it the host may need " + std::to_string(needed) +
            " file descriptors, and the process may have " + std::to_string(limit.rlim_cur) +
            ". Each further group needs " + std::to_string(each) +
            ". Raise that limit (ulimit -n, or LimitNOFILE), or lower HostOptions::clients_max"};
  }
  const std::size_t third = (limit.rlim_cur - fixed - groups * kFilesPerGroup) / 3;
  peers_->LimitTo(kFurtherPeers + third);
  clients_->LimitTo(options_.clients_max + third);
  return Status::Ok();
}

}  // namespace paxos::service::detail
