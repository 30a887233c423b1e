#include "net/service/client.h"

#include <atomic>
#include <mutex>
#include <thread>
#include <utility>

#include "net/service/parts/inquiries.h"

namespace paxos::service {

// A Caller and the loop that it runs on.
class Client::Thread {
 public:
  Status Open(const ClientOptions& options, ClusterId cluster) {
    auto caller = Caller::Make(runtime_, options, cluster);
    if (!caller) return caller.error();
    log_ = options.log;
    caller_ = *std::move(caller);
    is_open_ = true;
    thread_ = std::thread([this] {
      const LoopThread mark;
      runtime_.Run();
      caller_.reset();
    });
    id_ = thread_.get_id();
    return Status::Ok();
  }

  // What was posted before runs first, so each callback is called.
  void Close() {
    const bool is_outside_its_callbacks = std::this_thread::get_id() != id_;
    PAXOS_CHECK("CLIENT", is_outside_its_callbacks);
    std::call_once(closed_, [this] {
      {
        const std::lock_guard lock(mutex_);
        if (!std::exchange(is_open_, false)) return;
        runtime_.Post([this] { caller_->Close([this] { runtime_.Stop(); }); });
      }
      thread_.join();
      id_ = std::thread::id{};
    });
  }

  // Runs `begin(caller, on_end)` on the loop.
  template <class T, class Begin>
  void Post(Callback<T> on_end, Begin begin) {
    if (!on_end) on_end = Future<T>(log_).setter();
    std::unique_lock lock(mutex_);
    if (!is_open_) {
      lock.unlock();
      return on_end(ClientIsClosed());
    }
    runtime_.Post([this, on_end = std::move(on_end), begin = std::move(begin)]() mutable {
      begin(*caller_, std::move(on_end));
    });
  }

  [[nodiscard]] const Log& log() const { return log_; }

 private:
  net::Runtime runtime_;
  Log log_;
  std::unique_ptr<Caller> caller_;
  std::mutex mutex_;
  bool is_open_ = false;
  std::once_flag closed_;
  std::thread thread_;
  std::atomic<std::thread::id> id_{};
};

Result<std::unique_ptr<Client>> Client::Make(const ClientOptions& options) {
  std::unique_ptr<Client> client(new Client);
  if (Status opened = client->Open(options, ClusterId{}); !opened.ok()) return opened;
  return client;
}

Client::Client() : thread_(std::make_unique<Thread>()) {}

Client::~Client() { Close(); }

Status Client::Open(const ClientOptions& options, ClusterId cluster) {
  return thread_->Open(options, cluster);
}

void Client::Close() { thread_->Close(); }

// ---- with callbacks -------------------------------------------------------------------------

void Client::Call(std::string call, Callback<std::string> on_end) {
  thread_->Post(std::move(on_end), [call = std::move(call)](Caller& caller, auto then) mutable {
    caller.Call(std::move(call), std::move(then));
  });
}

void Client::Ask(std::string question, Callback<std::string> on_end) {
  thread_->Post(std::move(on_end), [asked = Question{std::move(question)}](
                                       Caller& caller, auto then) { caller.Ask(asked, then); });
}

void Client::AskLocal(std::string question, std::optional<Duration> max_age,
                      Callback<LocalAnswer> on_end) {
  thread_->Post(std::move(on_end),
                [asked = LocalInquiry{std::move(question), max_age}](Caller& caller, auto then) {
                  service::AskLocal(caller, asked, then);
                });
}

void Client::AskForStatus(Callback<NodeStatus> on_end) {
  thread_->Post(std::move(on_end), service::AskForStatus);
}

void Client::AskForMembers(Callback<MembersStatus> on_end) {
  thread_->Post(std::move(on_end), [](Caller& caller, auto then) {
    service::AskForMembers(caller, {}, [then](const Result<MembersReport>& report) {
      then(report ? Result<MembersStatus>(report->members) : report.error());
    });
  });
}

void Client::Remove(std::string name, Callback<std::string> on_end) {
  thread_->Post(std::move(on_end), [this, name = std::move(name)](Caller& caller, auto then) {
    const auto goal = [](NodeId node) { return Inquiry{MemberChange{RemoveMember{node}}}; };
    AchieveFor(caller, name, MemberRole::kLearner, goal, thread_->log(), then);
  });
}

void Client::HandOver(std::string name, Callback<std::string> on_end) {
  thread_->Post(std::move(on_end), [this, name = std::move(name)](Caller& caller, auto then) {
    const auto goal = [](NodeId node) { return Inquiry{HandOverInquiry{node}}; };
    AchieveFor(caller, name, MemberRole::kVoter, goal, thread_->log(), then);
  });
}

void Client::ChangeMembers(MemberChange change, Callback<std::string> on_end) {
  thread_->Post(std::move(on_end), [this, change = std::move(change)](Caller& caller, auto then) {
    Achieve(caller, change, thread_->log(), then);
  });
}

// ---- with futures ---------------------------------------------------------------------------

Future<std::string> Client::Call(std::string call) {
  Future<std::string> future(thread_->log());
  Call(std::move(call), future.setter());
  return future;
}

Future<std::string> Client::Ask(std::string question) {
  Future<std::string> future(thread_->log());
  Ask(std::move(question), future.setter());
  return future;
}

Future<LocalAnswer> Client::AskLocal(std::string question, std::optional<Duration> max_age) {
  Future<LocalAnswer> future(thread_->log());
  AskLocal(std::move(question), max_age, future.setter());
  return future;
}

Future<NodeStatus> Client::AskForStatus() {
  Future<NodeStatus> future(thread_->log());
  AskForStatus(future.setter());
  return future;
}

Future<MembersStatus> Client::AskForMembers() {
  Future<MembersStatus> future(thread_->log());
  AskForMembers(future.setter());
  return future;
}

Future<std::string> Client::Remove(std::string name) {
  Future<std::string> future(thread_->log());
  Remove(std::move(name), future.setter());
  return future;
}

Future<std::string> Client::HandOver(std::string name) {
  Future<std::string> future(thread_->log());
  HandOver(std::move(name), future.setter());
  return future;
}

Future<std::string> Client::ChangeMembers(MemberChange change) {
  Future<std::string> future(thread_->log());
  ChangeMembers(std::move(change), future.setter());
  return future;
}

}  // namespace paxos::service
