// A lock server inside the test's process: a cluster of one on real sockets, its disk in memory, on
// a thread of its own. So a sanitizer sees both ends.
#pragma once

#include <csignal>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>

#include "lockservice/server/server_io.h"
#include "storage/memory_storage.h"

namespace lockservice {

class OwnServer {
 public:
  explicit OwnServer(Access* access = nullptr)
      : storage_(std::make_shared<paxos::storage::MemoryDisk>(),
                 [this](std::function<void()> done) { runtime_.Post(std::move(done)); }),
        transport_(runtime_, Transport()),
        server_(Options(), storage_, transport_),
        loop_(runtime_, transport_, server_, Ports(access)) {
    storage_.Start(server_.node());
    is_open_ = loop_.Recover().ok() && loop_.OpenPorts().ok();
    if (is_open_) endpoint_ = ShortText(loop_.client_address());
    thread_ = std::thread([this] { Run(); });
  }
  ~OwnServer() {
    runtime_.Stop();
    thread_.join();
  }
  OwnServer(const OwnServer&) = delete;
  OwnServer& operator=(const OwnServer&) = delete;

  [[nodiscard]] bool is_open() const { return is_open_; }
  // Where clients reach it.
  [[nodiscard]] const std::string& endpoint() const { return endpoint_; }

  // What `question` says of the server, on the server's thread.
  template <class Question>
  auto Ask(Question question) {
    using Answer = std::invoke_result_t<Question, const Server&>;
    const auto promise = std::make_shared<std::promise<Answer>>();
    runtime_.Post([this, promise, question] { promise->set_value(question(server_)); });
    return promise->get_future().get();
  }

 private:
  // Signals are the test's.
  void Run() {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, nullptr);
    runtime_.Run();
  }

  static constexpr paxos::NodeId kSelf{1};
  static constexpr paxos::ClusterId kCluster{77};

  static paxos::net::TcpTransportOptions Transport() {
    paxos::net::TcpTransportOptions options;
    options.self = kSelf;
    options.cluster = kCluster;
    options.listen = {"127.0.0.1", 0};
    return options;
  }
  static ServerOptions Options() {
    ServerOptions options;
    options.replica.self = kSelf;
    options.replica.life = 1;
    options.replica.reports_while_applying = true;
    options.replica.membership = paxos::Membership({kSelf});
    options.nodes = {{kSelf, {"n1", ""}}};
    return options;
  }
  static ServerLoopOptions Ports(Access* access) {
    ServerLoopOptions options;
    options.access = access;
    options.cluster = kCluster;
    options.client_listen = {"127.0.0.1", 0};
    return options;
  }

  paxos::net::Runtime runtime_;
  paxos::storage::MemoryStorage storage_;
  paxos::net::TcpTransport transport_;
  Server server_;
  ServerLoop loop_;
  bool is_open_ = false;
  std::string endpoint_;
  std::thread thread_;
};

}  // namespace lockservice
