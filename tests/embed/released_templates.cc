// Uses the templates, macros and protected members of the released API, which released_calls.txt
// cannot name. headers_test compiles this file and never links it. Add to it, and change nothing:
// each line stands for a user's program.
#include <boost/asio/awaitable.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/use_future.hpp>

#include "lockservice/client/async_io.h"
#include "lockservice/client/mutex_io.h"
#include "net/connection.h"
#include "net/service/subscription.h"
#include "net/service/typed_client.h"
#include "paxos/session/disk_machine.h"
#include "paxos/typed/machine.h"
#include "pins.h"
#include "sim/machine/machine.h"
#include "sim/world/cluster.h"
#include "storage/sqlite_state.h"

namespace release_0_3 {

namespace asio = boost::asio;
using namespace std::chrono_literals;
using paxos::Result;
using paxos::Status;
using std::string;

// A completion handler that takes a T.
template <class T>
struct Takes {
  void operator()(T outcome) const;
};

void UseResults(Result<string> result, const Result<string>& constant) {
  Gives<Result<string>>("value");
  Gives<Result<string>>(A<Status>());
  Gives<Result<string>>(Result<string>(std::in_place));
  Gives<Result<string>>(constant);
  result.SetError(A<Status>());
  Gives<bool>(constant.has_value() && constant);
  Is<Result<string>::value_type>(result.value());
  Is<string>(*result);
  Is<const string>(constant.value());
  Is<const string>(*constant);
  Is<const Result<string>::error_type>(constant.error());
  result->resize(constant->size());
  Gives<string>(constant.value_or("other"));
  using Owned = std::unique_ptr<int>;
  Gives<Owned>(A<Result<Owned>>().value());
  Gives<Owned>(*A<Result<Owned>>());
  Gives<Owned>(A<Result<Owned>>().value_or(nullptr));
  PAXOS_CHECK("TAG", constant.has_value());
}

void UseIds(paxos::StrongId<struct OwnTag> id, const paxos::Slot slot) {
  Gives<bool>(++id < decltype(id){});
  Gives<paxos::Slot::rep>(slot.value());
  Gives<bool>(slot.next() == paxos::Slot{1} + 1);
  Gives<std::uint64_t>(slot - slot.prev());
  Gives<string>(ShortText(slot));
  Gives<bool>(A<const paxos::Membership&>().HasQuorum([](paxos::NodeId) { return true; }));
}

struct Sample {
  paxos::Slot slot{};
  std::optional<string> text{};
};
PAXOS_SERIALIZE(Sample, slot, text);

struct Samples {
  std::vector<Sample> all{};
};
void serialize(auto& archive, Samples& samples, unsigned /*version*/) {
  archive& paxos::Named("all", samples.all);
}

void UseTheCodec(const Samples& samples, string bytes) {
  paxos::EncodeTo(samples, &bytes);
  Gives<string>(paxos::Encode(samples));
  Gives<string>(paxos::ToJson(samples));
  Gives<Result<Samples>>(paxos::Decode<Samples>(bytes));
  Gives<Result<Samples>>(paxos::Decode<Samples>(bytes, paxos::kFormatVersion));
  static_assert(paxos::FirstByteOf<Sample, std::variant<int, Sample>>() == 1);
  Gives<bool>(paxos::BeginsAs<Sample, std::variant<int, Sample>>(bytes));
  Gives<bool>(A<paxos::net::Connection&>().Send(A<paxos::FrameType>(), 0, samples));
}

// The smallest typed machine.
struct Counter {
  using Call = int;
  long Apply(int amount);
  void serialize(auto& archive, unsigned /*version*/) { archive& sum; }
  long sum = 0;
};

struct AskedCounter : Counter {
  using Question = std::monostate;
  long Answer(std::monostate question) const;
};

struct Take {
  static constexpr std::uint32_t kLevel = 2;
  string queue{};
  void serialize(auto& archive, unsigned /*version*/) { archive& queue; }
};

// A typed machine on disk, with every optional member.
struct Queue : paxos::storage::SqliteState {
  using Call = std::variant<string, Take>;
  using Question = std::variant<string, int>;
  static constexpr std::uint32_t kLevel = 2;

  explicit Queue(const string& schema) : SqliteState(schema) {}
  void Apply(const string& body) {
    Gives<bool>(Run("sql", body, 1, 1.5, "text", paxos::ErrorCode::kOk, paxos::Slot{},
                    paxos::LogTime{}, 1ms, std::optional<int>{}));
  }
  paxos::MayWait<string> Apply(const Take& take, paxos::Context& context) {
    context.Emit("name", take);
    context.Reply<string>(context.call(), "reply");
    if (take.queue.empty()) return paxos::kWaits;
    return take.queue;
  }
  std::vector<int> Answer(const string& queue) const {
    Gives<std::vector<std::tuple<string, double>>>(Select<string, double>("sql"));
    return Select<int>("sql", queue);
  }
  std::optional<string> Answer(int id) const {
    Gives<std::optional<std::tuple<paxos::Slot, std::optional<int>>>>(
        SelectOne<paxos::Slot, std::optional<int>>("sql"));
    return SelectOne<string>("sql", id);
  }
  std::optional<paxos::LogTime> NextTickDue() const { return SelectOne<paxos::LogTime>("sql"); }
  void OnTick(paxos::Context& context);
  void OnCancel(const paxos::CallKey& call, paxos::Context& context);
  void OnSessionsEnd(const std::vector<paxos::SessionId>& ended, paxos::Context& context);
};

void UseTypedMachines(const string& bytes) {
  paxos::Typed<Counter> counter;
  paxos::Typed<Queue> queue(std::in_place, "schema");
  Is<paxos::ServiceMachine>(queue);
  Is<const Counter>(counter.logic());
  Gives<paxos::CallOutcome>(counter.Apply(A<paxos::CallContext>(), paxos::EncodeCall<Counter>(1)));
  Gives<string>(queue.Answer(paxos::EncodeQuestion<Queue>(1)));
  Gives<std::optional<paxos::LogTime>>(queue.NextTickDue());
  using Late = std::vector<paxos::LateReply>;
  Gives<Late>(queue.OnTick(A<paxos::ApplyContext>()));
  Gives<Late>(queue.OnCancel(A<paxos::CallContext>(), 1));
  Gives<Late>(queue.OnSessionsEnd(A<paxos::ApplyContext>(), {}));
  Gives<bool>(queue.NeedsUsers({}) && queue.StreamsState());
  Gives<std::uint32_t>(queue.UnderstoodLevel());
  queue.TakeEvents(A<std::vector<paxos::EmittedEvent>&>());
  Gives<paxos::DiskState*>(queue.disk_state());
  Gives<Status>(counter.SaveTo(A<paxos::FrozenState::Sink>()));
  Gives<Status>(counter.RestoreFrom(A<paxos::StateSource&>()));
  Gives<Status>(counter.Restore(counter.Snapshot()));
  counter.Swap(*counter.MakeEmpty());

  Is<std::monostate>(A<paxos::ReplyTo<Queue, string>&>());
  Is<string>(A<paxos::ReplyTo<Queue, Take>&>());
  Is<std::vector<int>>(A<paxos::AnswerTo<Queue, string>&>());
  Gives<Result<std::variant<int>>>(paxos::DecodeCall<Counter>(bytes));
  Gives<Result<long>>(paxos::DecodeReply<long>(bytes));
  Gives<Result<Take>>(paxos::DecodeValue<Take>(paxos::EncodeValue(Take{})));
}

struct BytesOnDisk : paxos::DiskMachine<paxos::storage::SqliteState> {
  BytesOnDisk() : DiskMachine("schema") { Emit("name", "data"); }
  paxos::CallOutcome Apply(const paxos::CallContext& context, std::string_view call) override;
  string Answer(std::string_view question) const override;
};

void UseDiskMachines(paxos::DiskMachine<>& own) {
  BytesOnDisk machine;
  Is<paxos::ServiceMachine>(machine);
  Gives<Status>(machine.Restore(machine.Snapshot()));
  Is<paxos::DiskState>(own);
  Gives<paxos::DiskState*>(own.disk_state());
}

void UseClients(paxos::service::Client& client, paxos::service::Subscription& subscription) {
  using paxos::service::Future;
  const Future<string> future(A<paxos::service::Log>());
  Gives<Result<string>>(future.get());
  Gives<bool>(future.wait_for(1s));
  Gives<paxos::service::Callback<string>>(future.setter());
  Gives<Future<string>>(client.MakeFuture<string>());
  Gives<Future<string>>(client.Call("call", 1s));
  Gives<Future<string>>(client.Ask("question", 1s));

  const Takes<Result<string>> on_bytes;
  client.AsyncCall("call", on_bytes);
  client.AsyncCall("call", 1s, on_bytes);
  client.AsyncAsk("question", on_bytes);
  client.AsyncAsk("question", 1s, on_bytes);
  client.AsyncAskLocal("question", 1s, Takes<Result<paxos::service::LocalAnswer>>{});
  client.AsyncAskForEventPosition(Takes<Result<paxos::EventPosition>>{});
  client.AsyncAskForStatus(Takes<Result<paxos::NodeStatus>>{});
  client.AsyncAskForMembers(Takes<Result<paxos::MembersStatus>>{});
  client.AsyncRemove("name", on_bytes);
  client.AsyncHandOver("name", on_bytes);
  client.AsyncChangeMembers(A<paxos::MemberChange>(), on_bytes);
  subscription.AsyncNext(Takes<Result<paxos::EmittedEvent>>{});
  subscription.AsyncNext(1s, Takes<Result<paxos::EmittedEvent>>{});

  paxos::net::CompleteWith<string>(on_bytes, [](auto on_end) {
    on_end(Result<string>("reply"));
    return paxos::net::Cancel{};
  });
  paxos::net::CompleteWithDelivery<Result<string>>(on_bytes, [](auto on_end) {
    on_end([] { return Result<string>("reply"); });
    return paxos::net::Cancel{};
  });
}

void UseTypedClients(paxos::service::Client& client) {
  using paxos::service::Future;
  using Answer = std::optional<string>;
  const paxos::service::TypedClient<Queue> queue(client);
  Is<paxos::service::Client>(queue.client());
  Gives<Future<long>>(paxos::service::TypedClient<AskedCounter>(client).Call({}));
  Gives<Future<string>>(queue.Call(Take{}, 1s));
  Gives<Future<Answer>>(queue.Ask(1));
  Gives<Future<Answer>>(queue.Ask(1, 1s));
  Gives<asio::awaitable<Result<string>>>(queue.AsyncCall(Take{}, asio::use_awaitable));
  Gives<std::future<Result<string>>>(queue.AsyncCall(Take{}, 1s, asio::use_future));
  queue.AsyncAsk(1, asio::deferred)(Takes<Result<Answer>>{});
  queue.AsyncAsk(1, 1s, Takes<Result<Answer>>{});
}

void UseSessions(lockservice::Session& session, lockservice::Lock& lock) {
  using namespace lockservice;
  const WaitOptions wait;
  Session::AsyncOpen(SessionOptions{}, Takes<Result<std::unique_ptr<Session>>>{});
  Gives<asio::awaitable<Result<Lock>>>(session.AsyncAcquire("name", asio::use_awaitable));
  session.AsyncAcquire("name", LockOptions{}, Takes<Result<Lock>>{});
  session.AsyncTake("name", LockOptions{}, Takes<Deniable<Lock>>{});
  session.AsyncBreak(Break{}, wait, Takes<Result<std::uint32_t>>{});
  session.AsyncCall(A<Operation>(), Takes<CallResult>{});
  session.AsyncCall(A<Operation>(), wait, Takes<CallResult>{});
  session.AsyncEnsure(1ms, wait, Takes<Status>{});
  Gives<Status>(A<SessionThread&>().Await<Status>([](const auto&...) {}));
  lock.AsyncUpgrade(wait, Takes<Deniable<Token>>{});
  lock.AsyncDowngrade(wait, Takes<Status>{});
  lock.AsyncRelease(Takes<Status>{});
  lock.AsyncRelease(wait, Takes<Status>{});

  const Deniable<Token> token(A<Status>(), Denied{});
  Is<const Result<Token>>(token);
  Is<const std::optional<Denied>>(token.denied());
  Gives<bool>(token.IsDenied(A<Denial>()));
  Gives<Deniable<Token>>(Token{});
  Gives<Deniable<Token>>(A<Status>());
  Gives<Deniable<Released>>(ReplyAs<Released>(A<CallResult>()));
}

void UseObservers(lockservice::Observer& observer, const lockservice::Query& query) {
  using namespace lockservice;
  using Read = Result<Indexed<Totals>>;
  const WaitOptions wait;
  Is<Totals>(*A<Read&>());
  Is<paxos::CommandIndex>(A<Read&>()->index);
  Gives<Read>(observer.ReadAs<Totals>(query));
  Gives<Read>(observer.ReadAs<Totals>(query, std::stop_token{}));
  observer.AsyncReadIndexed(query, wait, Takes<Result<ReadResult>>{});
  observer.AsyncReadAs<Totals>(query, Takes<Read>{});
  observer.AsyncReadAs<Totals>(query, wait, Takes<Read>{});
  observer.AsyncReadLocal(query, LocalReadOptions{}, wait, Takes<Result<StaleResult>>{});
}

void UseMutexes(lockservice::DistributedMutex& mutex, lockservice::DistributedSharedMutex& shared,
                std::chrono::steady_clock::time_point end) {
  Gives<bool>(mutex.try_lock_for(1s) && mutex.try_lock_until(end));
  Gives<bool>(shared.try_lock_for(1s) && shared.try_lock_until(end));
  Gives<bool>(shared.try_lock_shared_for(1s) && shared.try_lock_shared_until(end));
}

using Machine = paxos::Typed<Counter>;

void Check(const paxos::sim::CheckedCall<Machine>& made) {
  Is<const paxos::CallContext>(made.context);
  Is<const paxos::CallOutcome>(made.outcome);
  Is<const std::string_view>(made.call);
  Is<const std::string_view>(made.reply);
  Is<string>(made.broken_rule);
  made.Expect(made.before.logic().sum <= made.after.logic().sum, "rule");
}

void UseTheSimulator(int argc, char** argv) {
  using namespace paxos::sim;
  const MachineTest<Machine> test{.name = "name",
                                  .make = A<std::unique_ptr<Machine> (*)()>(),
                                  .draw_call = A<string (*)(paxos::Random&)>(),
                                  .draw_question = A<string (*)(paxos::Random&)>(),
                                  .check = Check,
                                  .text_of = A<string (*)(Payload, std::string_view)>(),
                                  .damaged_percent = 5,
                                  .level = 1,
                                  .compares_snapshots = true};
  using Body = std::variant_alternative_t<0, decltype(EventView::body)>;
  Gives<Body>(A<const EventView&>().As<std::remove_const_t<std::remove_pointer_t<Body>>>());
  Gives<MachineTest<>>(WithoutClass(test));
  Is<const paxos::ServiceMachine>(A<CheckedCall<>>().after);
  Gives<int>(SimulateMachine(test, argc, argv));
  Gives<int>(SimulateMachine({.name = "name"}, argc, argv));
}

}  // namespace release_0_3

namespace release_0_4 {

using namespace release_0_3;

struct UnorderedCounter : Counter {
  static constexpr bool kHasEqualSnapshots = false;
};

struct MigratingQueue : Queue {
  MigratingQueue() : Queue("schema") {}
  void OnNewLevel(std::uint32_t level) override;
};

void UseNewMembers(paxos::service::Client& client, std::string_view bytes) {
  const paxos::Typed<UnorderedCounter> counter;
  Gives<bool>(counter.HasEqualSnapshots() && counter.MayRevoke() && counter.MeansUnreadable(bytes));
  Gives<std::optional<bool>>(counter.CanRead(1, bytes));
  Gives<string>(counter.AnswerAtLevels(paxos::Levels{}, bytes));
  paxos::Typed<MigratingQueue> queue;
  queue.BeforeCommand(A<paxos::ApplyContext>());
  queue.TellMistakesTo(Takes<const string&>{});
  BytesOnDisk().BeforeCommand(A<paxos::ApplyContext>());
  client.AsyncPromote("name", Takes<Result<string>>{});
}

}  // namespace release_0_4
