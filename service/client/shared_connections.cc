#include "service/client/shared_connections.h"

#include <algorithm>

#include "service/common/names.h"

namespace paxos::service::detail {

void SharedConnections::NoteHosts(const std::vector<std::string>& addresses) {
  constexpr std::size_t kHostsMax = 4096;
  const paxos::detail::MutexLock lock(mutex_);
  if (hosts_.size() >= kHostsMax) hosts_.clear();
  hosts_.insert(addresses.begin(), addresses.end());
}

std::vector<std::string> SharedConnections::Hosts() const {
  const paxos::detail::MutexLock lock(mutex_);
  std::vector<std::string> all(hosts_.begin(), hosts_.end());
  const auto first = static_cast<std::ptrdiff_t>(net::DrawFromSystem() % (all.size() + 1));
  std::rotate(all.begin(), all.begin() + first, all.end());
  return all;
}

std::vector<std::string> SharedConnections::WithSomeHosts(
    std::vector<std::string> addresses) const {
  const std::size_t enough = addresses.size() + 4;
  for (std::string& host : Hosts())
    if (addresses.size() < enough && std::ranges::count(addresses, host) == 0)
      addresses.push_back(std::move(host));
  return addresses;
}

Result<std::shared_ptr<net::Tls>> TlsOfClient(const ClientOptions& options) {
  if (options.tls.empty()) return std::shared_ptr<net::Tls>();
  const bool is_shared = options.shared != nullptr && options.shared->tls() != nullptr;
  auto tls = is_shared ? options.shared->tls() : net::Tls::Load(options.tls);
  if (!tls) return tls;
  if (is_shared && !options.shared->is_watched() && (*tls)->HaveFilesChanged())
    static_cast<void>((*tls)->Reload());
  if (!options.cluster.empty())
    tls = (*tls)->ForGroup(options.cluster, ClusterIdOf(options.cluster));
  const std::optional<net::Certified> who = (*tls)->identity();
  if (!who || who->cluster != ClusterId{}) return tls;
  const std::string has = options.tls + " has the certificate of " + ShortText(*who);
  if (options.cluster.empty())
    return Status(ErrorCode::kInvalidArgument, has + ": name one in ClientOptions::cluster");
  return Status(ErrorCode::kNotPermitted, has + ", which do not include " + options.cluster);
}

}  // namespace paxos::service::detail
