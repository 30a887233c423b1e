#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <map>
#include <optional>
#include <system_error>
#include <tuple>
#include <utility>

#include "net/loop/paths.h"
#include "paxos/base/threads.h"
#include "quorate/host.h"
#include "service/client/caller.h"
#include "service/client/shared_connections.h"
#include "service/common/names.h"
#include "service/common/shortage.h"
#include "service/files/host_directory.h"
#include "service/program/error_lines.h"

namespace paxos::service {
namespace {

Result<std::shared_ptr<net::Tls>> LoadTlsForGroups(const std::string& folder) {
  if (folder.empty()) return std::shared_ptr<net::Tls>();
  auto tls = net::Tls::Load(folder);
  if (!tls || !(*tls)->identity().value_or(net::Certified{}).groups.empty()) return tls;
  return Status(
      ErrorCode::kInvalidArgument,
      folder + " has no certificate for many groups: issue one with CertificateRequest::groups");
}

}  // namespace

namespace detail {

// An io_context, and the thread that runs it.
struct ClientsThread {
  ~ClientsThread() { io.stop(); }

  boost::asio::io_context io;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{io.get_executor()};
  std::jthread thread = paxos::detail::StartThread("q-loop", [this] {
    const LoopThread mark;
    io.run();
  });
};

}  // namespace detail

struct GroupsClient::State {
  const paxos::detail::OwningProcess owner;
  std::optional<detail::ClientsThread> thread;
  ClientOptions options;
  paxos::detail::Mutex mutex;
  std::map<std::string, std::unique_ptr<Client>> clients PAXOS_GUARDED_BY(mutex);
  bool is_closed PAXOS_GUARDED_BY(mutex) = false;
};

Result<std::unique_ptr<GroupsClient>> GroupsClient::Make(const ClientOptions& options) try {
  if (!options.cluster.empty() || options.on_session) {
    return Status(ErrorCode::kInvalidArgument,
                  "cluster and on_session belong to one group: see GroupsClient::Of and OptionsOf");
  }
  const auto hosts = ParseAddresses(options.servers);
  if (!hosts) return hosts.error().Annotate("the list of addresses for clients");
  const auto tls = LoadTlsForGroups(options.tls);
  if (!tls) return tls.error();
  auto state = std::make_unique<State>();
  state->options = options;
  state->options.tls = net::detail::AbsolutePath(options.tls);
  cli::OpenStandardFiles();
  if (options.io == nullptr) state->options.io = &state->thread.emplace().io;
  const auto trunks = net::detail::Trunks::Start(*state->options.io, {.tls = *tls});
  if (!trunks) return trunks.error();
  state->options.shared = std::make_shared<detail::SharedConnections>(*trunks, *tls);
  state->options.shared->NoteHosts(*hosts);
  return std::unique_ptr<GroupsClient>(new GroupsClient(std::move(state)));
} catch (const std::system_error& error) {
  return detail::StatusOfShortage("start the client", error);
}

GroupsClient::GroupsClient(std::unique_ptr<State> state) : state_(std::move(state)) {}

// The last callbacks of one group may use the client of another, so all are closed before any goes.
GroupsClient::~GroupsClient() {
  if (state_->owner.MustLeak()) {
    std::ignore = state_.release();
    return;
  }
  paxos::detail::MutexLock lock(state_->mutex);
  state_->is_closed = true;
  const auto clients = std::move(state_->clients);
  lock.unlock();
  for (const auto& [group, client] : clients) client->Close();
  state_->options.shared->trunks()->Close();
}

Result<Client*> GroupsClient::Of(const std::string& group) {
  if (state_->owner.IsInherited()) return detail::BelongsToParent().WithoutEffect();
  const paxos::detail::MutexLock lock(state_->mutex);
  if (state_->is_closed) return ClientIsClosed();
  if (const auto found = state_->clients.find(group); found != state_->clients.end())
    return found->second.get();
  if (const Status named = detail::CheckGroupName(group); !named.ok())
    return named.Annotate("the group").WithoutEffect();
  auto client = Client::Make(OptionsOf(group));
  if (!client) return client.error().WithoutEffect();
  return state_->clients.emplace(group, *std::move(client)).first->second.get();
}

ClientOptions GroupsClient::OptionsOf(const std::string& group) const {
  ClientOptions options = state_->options;
  options.cluster = group;
  return options;
}

}  // namespace paxos::service
