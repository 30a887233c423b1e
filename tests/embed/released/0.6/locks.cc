// The snippets of docs/locks/cpp.md of release 0.6. They get an address and a barrier for one,
// and print a word where all went well.
//
//   locks ADDRESS    of a lockd without TLS
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/use_future.hpp>
#include <iostream>
#include <shared_mutex>

#include "lockservice/client/async_io.h"
#include "lockservice/client/mutex_io.h"
#include "lockservice/client/recipes/barrier_io.h"
#include "lockservice/client/recipes/election_io.h"
#include "lockservice/client/recipes/latch_io.h"
#include "lockservice/client/recipes/semaphore_io.h"
#include "lockservice/client/recipes/transaction_io.h"
#include "lockservice/client/recipes/value_io.h"
#include "lockservice/client/recipes/watch_io.h"
#include "lockservice/client/session_io.h"

namespace asio = boost::asio;
using namespace lockservice;
using namespace std::chrono_literals;
using asio::use_awaitable;
using paxos::Status;

void TakeKindsOfLocks(Session* session) {
  auto row = session->Acquire("db/t/row1", {.mode = Mode::kShared, .tree = true});
  if (row->Upgrade().IsDenied(Denial::kUpgradeConflict)) return;  // the other upgrader goes first
  auto both = session->Acquire("from", {.also = {{"to"}}});

  auto schema = session->Acquire("schema", {.terms = {.durable_owner = "migration"}});
  if (schema->taken_over()) return;

  DistributedSharedMutex mutex(*session, "index");
  const std::shared_lock reading(mutex);
  if (both && schema->Release().ok()) std::cout << "kinds\n";
}

void UseRecipes(Session* session) {
  auto office = Election(*session, "scheduler").Campaign("10.0.0.7:80");
  auto gpu = Semaphore(*session, "gpus", 4).Acquire();
  auto round = Barrier(*session, "step", 1).Wait({.timeout = 1min});
  auto left = Latch(*session, "loaded", 3).CountDown();
  auto version =
      Value(*session, "hosts").Update([](const ValueView& old) { return old.bytes + " db7"; });

  Transaction transfer(*session);
  if (!transfer.Acquire("ann") || !transfer.Acquire("bob", {.timeout = 0s})) return;
  auto done = transfer.Add("ann", -10).Add("bob", 10).Commit();

  Watch watch(*session, {.name = "jobs/", .is_prefix = true});
  if (office && gpu && round && left && version && done && watch.Next()) std::cout << "recipes\n";
}

asio::awaitable<Status> Publish(Session& session) {
  const LockOptions options{.note = "publisher", .timeout = std::chrono::seconds{30}};
  paxos::Result<Lock> lock = co_await session.AsyncAcquire("report", options, use_awaitable);
  if (!lock) co_return lock.error();
  const Transact write{.checks = {HeldWith{"report", lock->token()}},
                       .writes = {PutValue{"report/state", "done"}}};
  const auto written = ReplyAs<Committed>(co_await session.AsyncCall(write, use_awaitable));
  if (!written) co_return written.error();
  co_return co_await lock->AsyncRelease(use_awaitable);
}

// It is only compiled.
void OpenWithTls(const std::string& address) {
  auto identity = *ReadIdentity({.tls_directory = "/etc/quorate/tls", .token_file = "ci.token"});
  auto session = *Session::Open({.client = {.endpoints = {address}}, .identity = identity});
}

int main(int argc, char** argv) {
  if (argc != 2) return 64;
  auto session = *Session::Open({.client = {.endpoints = {argv[1]}}});
  auto lock = session->Acquire("jobs/nightly", {.note = "backup of db1", .timeout = 5s});
  if (lock->valid() && lock->token() != decltype(lock->token()){}) std::cout << "lock\n";
  TakeKindsOfLocks(&*session);
  UseRecipes(&*session);
  asio::io_context io;
  auto published = asio::co_spawn(io, Publish(*session), asio::use_future);
  io.run();
  if (published.get().ok()) std::cout << "coroutine\n";
}
