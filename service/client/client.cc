#include "quorate/client.h"

#include <atomic>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "net/loop/loop.h"
#include "net/loop/paths.h"
#include "service/client/inquiries.h"
#include "service/client/read_route.h"
#include "service/common/shortage.h"
#include "service/program/error_lines.h"

namespace paxos::service {

// A Caller and the loop that it runs on.
class Client::Running : public std::enable_shared_from_this<Running> {
 public:
  enum class Use : std::uint8_t { kCall, kRead };

  Status Open(ClientOptions options, ClusterId cluster, std::shared_ptr<detail::NearPort> near_port,
              Closing closing) {
    options.tls = net::detail::AbsolutePath(options.tls);
    cli::OpenStandardFiles();
    auto caller =
        Caller::Make(loop_.emplace(options.io).runtime(), options, cluster, std::move(near_port));
    if (!caller) return caller.error();
    log_ = options.log;
    timeout_ = options.timeout;
    caller_ = *std::move(caller);
    reads_.emplace(loop_->runtime(), options, *caller_);
    is_open_ = was_open_ = true;
    if (closing == Closing::kWaits) loop_->TrustContext();
    loop_->Start([this](const std::exception_ptr& thrown) {
      if (thrown) std::rethrow_exception(thrown);
      reads_.reset();
      caller_.reset();
    });
    return Status::Ok();
  }

  // What was posted before runs first, so each callback is called.
  void BeginToClose() {
    if (owner_.IsInherited()) return;
    const std::lock_guard lock(mutex_);
    if (!std::exchange(is_open_, false)) return;
    PostInOrder([this] {
      reads_->Close();
      caller_->Close([this] { loop_->runtime().Stop(); });
    });
  }

  void Close() {
    if (owner_.MustLeak()) return;
    BeginToClose();
    if (was_open_) return loop_->Join();
    reads_.reset();  // now, since a Service's reactor goes before its client does
    caller_.reset();
    loop_.reset();
  }

  // Runs `begin(caller, on_end)` on the loop.
  template <class T, class Begin>
  void Post(Callback<T> on_end, Begin begin, Use use = Use::kCall) {
    if (!on_end) on_end = Future<T>(log_).setter();
    const std::unique_lock lock = LockIfOpen();
    if (!lock) return on_end(WhyClosed());
    PostInOrder([this, use, on_end = std::move(on_end), begin = std::move(begin)]() mutable {
      begin(CallerFor(use), std::move(on_end));
    });
  }

  template <class T, class Begin>
  void PostRead(Callback<T> on_end, Begin begin) {
    Post(std::move(on_end), std::move(begin), Use::kRead);
  }

  net::Cancel Begin(Use use, std::function<net::Cancel(Caller* caller)> begin) {
    const auto cancel = std::make_shared<net::Cancel>();
    const std::unique_lock lock = LockIfOpen();
    if (!lock) {
      begin(nullptr);
      return [] {};
    }
    PostInOrder(
        [this, use, cancel, begin = std::move(begin)] { *cancel = begin(&CallerFor(use)); });
    return [client = weak_from_this(), cancel] {
      if (const std::shared_ptr<Running> running = client.lock())
        running->PostCancel([cancel] {
          if (*cancel) (*cancel)();
        });
    };
  }

  // A call or a question to the machine.
  void Submit(Use use, std::string&& payload, Callback<std::string>&& on_end) {
    AddToBatch({use, std::move(payload), std::move(on_end)});
  }

  net::Cancel SubmitLimited(Use use, std::string&& payload, TimeLimit limit,
                            Callback<std::string>&& on_end, const std::string* shapes = nullptr) {
    auto ticket = std::make_shared<Ticket>(Ticket{weak_from_this()});
    AddToBatch(
        {use, std::move(payload), std::move(on_end), limit.value_or(timeout_), ticket, shapes});
    return [ticket = std::move(ticket)] {
      if (const std::shared_ptr<Running> running = ticket->client.lock())
        running->PostCancel([ticket] { ticket->caller->Cancel(ticket->call); });
    };
  }

  void NoteProgram(const std::string& shapes, std::uint32_t level) {
    if (level <= level_of_program_ || owner_.IsInherited()) return;
    const std::lock_guard lock(mutex_);
    if (level <= level_of_program_) return;
    shapes_of_program_ = &shapes;
    level_of_program_ = level;
  }

  [[nodiscard]] bool MustLeak() const { return owner_.MustLeak(); }
  [[nodiscard]] const Log& log() const { return log_; }
  [[nodiscard]] const detail::ReadRoute& reads() const { return *reads_; }

 private:
  // What a Cancel needs. Only the loop touches `caller` and `call`.
  struct Ticket {
    std::weak_ptr<Running> client{};
    Caller* caller = nullptr;
    CallId call{};
  };
  struct Submitted {
    Use use{};
    std::string payload{};
    Callback<std::string> on_end{};
    std::optional<Duration> limit{};
    std::shared_ptr<Ticket> ticket{};
    const std::string* shapes = nullptr;
  };
  using Batch = std::vector<Submitted>;
  // A turn runs a bounded number of posted functions, so each must be short.
  static constexpr std::size_t kBatchCallsMax = 64;

  // A forked child may have inherited the mutex locked.
  std::unique_lock<std::mutex> LockIfOpen() {
    if (owner_.IsInherited()) return {};
    std::unique_lock lock(mutex_);
    if (!is_open_) lock.unlock();
    return lock;
  }

  [[nodiscard]] Status WhyClosed() const {
    return owner_.IsInherited() ? detail::BelongsToParent().WithoutEffect() : ClientIsClosed();
  }

  Caller& CallerFor(Use use) {
    if (use == Use::kCall) return *caller_;
    Caller& reader = reads_->Choose();
    reader.SetShapesOfProgram(shapes_of_program_);
    return reader;
  }

  // Closing ends every operation anyway.
  void PostCancel(net::Cancel cancel) {
    if (const std::unique_lock lock = LockIfOpen()) PostInOrder(std::move(cancel));
  }

  // With the mutex. What is submitted later must not join an earlier batch.
  void PostInOrder(std::function<void()> function) {
    open_batch_ = nullptr;
    loop_->Post(std::move(function));
  }

  // A batch is posted with its first call, and takes more until the loop gets to it.
  void AddToBatch(Submitted&& submitted) {
    if (!submitted.on_end) submitted.on_end = Future<std::string>(log_).setter();
    const std::unique_lock lock = LockIfOpen();
    if (!lock) return submitted.on_end(WhyClosed());
    if (open_batch_ == nullptr || open_batch_->size() == kBatchCallsMax ||
        open_bytes_ >= paxos::detail::kBatchBytesMax) {
      open_bytes_ = 0;
      auto batch = std::make_shared<Batch>();
      if (open_batch_ != nullptr) batch->reserve(open_batch_->size());
      PostInOrder([this, batch] { BeginBatch(*batch); });
      open_batch_ = std::move(batch);
    }
    open_bytes_ += submitted.payload.size();
    open_batch_->push_back(std::move(submitted));
  }

  void BeginBatch(Batch& batch) {
    {
      const std::lock_guard lock(mutex_);
      if (open_batch_.get() == &batch) open_batch_ = nullptr;
    }
    const Instant now = net::Now();
    for (auto& [use, payload, on_end, limit, ticket, shapes] : batch) {
      Caller& caller = CallerFor(use);
      const CallId id = use == Use::kCall
                            ? caller.CallAt(now, std::move(payload), limit, std::move(on_end))
                            : caller.AskAt(now, Question{std::move(payload)},
                                           limit.value_or(timeout_), std::move(on_end));
      caller.SetShapes(id, shapes);
      if (ticket == nullptr) continue;
      ticket->caller = &caller;
      ticket->call = id;
    }
  }

  const paxos::detail::OwningProcess owner_;
  std::optional<net::detail::Loop> loop_;
  bool was_open_ = false;
  Log log_;
  Duration timeout_{};
  std::unique_ptr<Caller> caller_;
  std::optional<detail::ReadRoute> reads_;
  std::atomic<const std::string*> shapes_of_program_ = nullptr;
  std::atomic<std::uint32_t> level_of_program_ = 0;
  std::mutex mutex_;  // for all below
  bool is_open_ = false;
  std::shared_ptr<Batch> open_batch_;
  std::size_t open_bytes_ = 0;
};

Result<std::unique_ptr<Client>> Client::Make(const ClientOptions& options) try {
  std::unique_ptr<Client> client(new Client);
  if (Status opened = client->Open(options, ClusterId{}, nullptr); !opened.ok()) return opened;
  return client;
} catch (const std::system_error& error) {
  return detail::StatusOfShortage("start the client", error);
}

Client::Client()
    : running_(new Running, [](Running* running) {
        if (!running->MustLeak()) delete running;
      }) {}

Client::~Client() { Close(); }

Status Client::Open(const ClientOptions& options, ClusterId cluster,
                    std::shared_ptr<detail::NearPort> near_port, Closing closing) {
  return running_->Open(options, cluster, std::move(near_port), closing);
}

void Client::Close() { running_->Close(); }

void Client::BeginToClose() { running_->BeginToClose(); }

const Log& Client::log() const { return running_->log(); }

net::Cancel Client::Begin(std::function<net::Cancel(Caller* caller)> begin) {
  return running_->Begin(Running::Use::kRead, std::move(begin));
}

Status Client::Abandoned(Effect effect) {
  if (effect == Effect::kNone) return detail::Cancelled("it was cancelled").WithoutEffect();
  return detail::Cancelled("the wait was cancelled. The change may go on");
}

// ---- with callbacks -------------------------------------------------------------------------

void Client::Call(std::string call, Callback<std::string> on_end) {
  running_->Submit(Running::Use::kCall, std::move(call), std::move(on_end));
}

void Client::Ask(std::string question, Callback<std::string> on_end) {
  running_->Submit(Running::Use::kRead, std::move(question), std::move(on_end));
}

net::Cancel Client::Call(std::string call, TimeLimit limit, Callback<std::string> on_end) {
  return running_->SubmitLimited(Running::Use::kCall, std::move(call), limit, std::move(on_end));
}

net::Cancel Client::Ask(std::string question, TimeLimit limit, Callback<std::string> on_end) {
  return running_->SubmitLimited(Running::Use::kRead, std::move(question), limit,
                                 std::move(on_end));
}

void Client::NoteProgram(const std::string& shapes, std::uint32_t level) {
  running_->NoteProgram(shapes, level);
}

net::Cancel Client::CallIn(const std::string& shapes, std::string call, TimeLimit limit,
                           Callback<std::string> on_end) {
  return running_->SubmitLimited(Running::Use::kCall, std::move(call), limit, std::move(on_end),
                                 &shapes);
}

net::Cancel Client::AskIn(const std::string& shapes, std::string question, TimeLimit limit,
                          Callback<std::string> on_end) {
  return running_->SubmitLimited(Running::Use::kRead, std::move(question), limit, std::move(on_end),
                                 &shapes);
}

void Client::AskForEventPosition(Callback<EventPosition> on_end) {
  running_->PostRead(std::move(on_end), [](Caller& caller, auto then) {
    caller.Ask(ReadEmitted{.is_from_now = true}, [then](const Result<std::string>& bytes) {
      const Result<EmittedPage> page = bytes ? Decode<EmittedPage>(*bytes) : bytes.error();
      then(page ? Result<EventPosition>(page->through) : page.error());
    });
  });
}

void Client::AskLocal(std::string question, std::optional<Duration> max_age,
                      Callback<LocalAnswer> on_end) {
  running_->PostRead(std::move(on_end),
                     [asked = LocalInquiry{std::move(question), max_age}](
                         Caller& caller, auto then) { service::AskLocal(caller, asked, then); });
}

void Client::AskForStatus(Callback<NodeStatus> on_end) {
  running_->PostRead(std::move(on_end), [this](Caller& caller, auto then) {
    service::AskForStatus(caller, [this, then](Result<NodeStatus> status) {
      if (status) running_->reads().CorrectRoles(*status);
      then(std::move(status));
    });
  });
}

void Client::AskForMembers(Callback<MembersStatus> on_end) {
  running_->Post(std::move(on_end), [](Caller& caller, auto then) {
    service::AskForMembers(caller, {}, [then](const Result<MembersReport>& report) {
      then(report ? Result<MembersStatus>(report->members) : report.error());
    });
  });
}

void Client::Remove(std::string name, Callback<std::string> on_end) {
  running_->Post(std::move(on_end), [this, name = std::move(name)](Caller& caller, auto then) {
    const auto goal = [](NodeId node) { return Inquiry{MemberChange{RemoveMember{node}}}; };
    AchieveFor(caller, name, MemberRole::kLearner, goal, running_->log(), then);
  });
}

void Client::Promote(std::string name, Callback<std::string> on_end) {
  running_->Post(std::move(on_end), [this, name = std::move(name)](Caller& caller, auto then) {
    const auto goal = [](NodeId node) { return Inquiry{MemberChange{AddMember{{.node = node}}}}; };
    AchieveFor(caller, name, MemberRole::kReadReplica, goal, running_->log(), then);
  });
}

void Client::HandOver(std::string name, Callback<std::string> on_end) {
  running_->Post(std::move(on_end), [this, name = std::move(name)](Caller& caller, auto then) {
    const auto goal = [](NodeId node) { return Inquiry{HandOverInquiry{node}}; };
    AchieveFor(caller, name, MemberRole::kVoter, goal, running_->log(), then);
  });
}

void Client::ChangeMembers(MemberChange change, Callback<std::string> on_end) {
  running_->Post(std::move(on_end), [this, change = std::move(change)](Caller& caller, auto then) {
    Achieve(caller, change, running_->log(), then);
  });
}

// ---- with futures ---------------------------------------------------------------------------

Future<std::string> Client::Call(std::string call) {
  Future<std::string> future(running_->log());
  Call(std::move(call), future.setter());
  return future;
}

Future<std::string> Client::Ask(std::string question) {
  Future<std::string> future(running_->log());
  Ask(std::move(question), future.setter());
  return future;
}

Future<EventPosition> Client::AskForEventPosition() {
  Future<EventPosition> future(running_->log());
  AskForEventPosition(future.setter());
  return future;
}

Future<LocalAnswer> Client::AskLocal(std::string question, std::optional<Duration> max_age) {
  Future<LocalAnswer> future(running_->log());
  AskLocal(std::move(question), max_age, future.setter());
  return future;
}

Future<NodeStatus> Client::AskForStatus() {
  Future<NodeStatus> future(running_->log());
  AskForStatus(future.setter());
  return future;
}

Future<MembersStatus> Client::AskForMembers() {
  Future<MembersStatus> future(running_->log());
  AskForMembers(future.setter());
  return future;
}

Future<std::string> Client::Remove(std::string name) {
  Future<std::string> future(running_->log());
  Remove(std::move(name), future.setter());
  return future;
}

Future<std::string> Client::Promote(std::string name) {
  Future<std::string> future(running_->log());
  Promote(std::move(name), future.setter());
  return future;
}

Future<std::string> Client::HandOver(std::string name) {
  Future<std::string> future(running_->log());
  HandOver(std::move(name), future.setter());
  return future;
}

Future<std::string> Client::ChangeMembers(MemberChange change) {
  Future<std::string> future(running_->log());
  ChangeMembers(std::move(change), future.setter());
  return future;
}

}  // namespace paxos::service
