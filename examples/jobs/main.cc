// A job queue: its server, and clients that are coroutines. docs/embed/disk.md explains it.
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <csignal>
#include <iostream>
#include <string>
#include <vector>

#include "jobs.h"
#include "quorate/admin.h"
#include "quorate/asio.h"
#include "quorate/client.h"
#include "quorate/service.h"
#include "quorate/typed.h"

namespace asio = boost::asio;
using asio::use_awaitable;
using quorate::Result;
using quorate::Service;
using quorate::Status;
using Queue = quorate::TypedClient<Jobs>;
using Words = std::vector<std::string>;

constexpr const char* kUsage = R"(usage: jobs COMMAND ...
  init DIR NAME SERVER...        makes the data directory of the server NAME, once
  run DIR                        runs that server until Ctrl-C
  join DIR SERVER TO [REPLACED]  makes and runs a new server, perhaps in place of another
  put TO QUEUE BODY...           adds a job for each BODY, and prints its id
  work TO QUEUE                  takes, prints and finishes jobs until Ctrl-C
  feed TO QUEUE                  prints the queue's changes until Ctrl-C
  count TO QUEUE
  backup TO FILE
A SERVER is NAME=ADDRESS_FOR_SERVERS,ADDRESS_FOR_CLIENTS, as in a=127.0.0.1:7101,127.0.0.1:7201.
TO lists addresses for clients, with commas.
)";

asio::awaitable<Status> PutAll(Queue jobs, std::string queue, Words bodies) {
  for (const std::string& body : bodies) {
    const Put put{queue, body};
    const Result<std::int64_t> id = co_await jobs.AsyncCall(put, use_awaitable);
    if (!id) co_return id.error();
    std::cout << *id << std::endl;
  }
  co_return Status::Ok();
}

asio::awaitable<Status> Work(Queue jobs, std::string queue) {
  const Take take{queue, std::chrono::seconds{30}};
  for (;;) {
    const Result<Job> job = co_await jobs.AsyncCall(take, quorate::kNoTimeLimit, use_awaitable);
    if (!job && job.error().RetryCanHelp()) continue;  // a job that it has got unseen will expire
    if (!job) co_return job.error();
    std::cout << "job " << job->id << ", attempt " << job->attempt << ": " << job->body
              << std::endl;
    const Finish finish{job->id, job->attempt};
    const Result<bool> was_in_time = co_await jobs.AsyncCall(finish, use_awaitable);
    if (!was_in_time.value_or(false)) std::cerr << "job " << job->id << " may be done again\n";
  }
}

asio::awaitable<Status> Feed(Queue jobs, std::string queue) {
  const auto now = co_await jobs.client().AsyncAskForEventPosition(use_awaitable);
  if (!now) co_return now.error();
  quorate::Subscription changes(jobs.client(), queue + "/", *now);
  std::cerr << "following " << queue << "\n";
  for (;;) {
    const Result<quorate::EmittedEvent> event = co_await changes.AsyncNext(use_awaitable);
    const Result<Change> change = event ? quorate::DecodeValue<Change>(event->data) : event.error();
    if (!change) co_return change.error();
    std::cout << change->id << " " << change->what << std::endl;
  }
}

asio::awaitable<Status> Count(Queue jobs, std::string queue) {
  const Result<Counts> counts = co_await jobs.AsyncAsk(queue, use_awaitable);
  if (!counts) co_return counts.error();
  std::cout << counts->ready << " ready, " << counts->leased << " leased, "
            << counts->workers_waiting << " workers waiting\n";
  co_return Status::Ok();
}

// Ctrl-C cancels the coroutine, which withdraws the call that it waits for.
Status RunClient(const std::string& command, const Words& w) {
  if (command == "backup") {
    const auto backup = quorate::Backup({.servers = w[0]}, w[1]);
    return backup ? Status::Ok() : backup.error();
  }
  asio::io_context io;
  const auto client = quorate::Client::Make({.servers = w[0]});
  if (!client) return client.error();
  const Queue jobs(**client);
  asio::cancellation_signal cancel;
  asio::signal_set signals(io, SIGINT, SIGTERM);
  signals.async_wait([&](const boost::system::error_code& error, int /*signal*/) {
    if (!error) cancel.emit(asio::cancellation_type::terminal);
  });
  Status outcome;
  const auto on_end = [&](const std::exception_ptr& cancelled, const Status& status) {
    if (!cancelled && status.reason() != quorate::ErrorReason::kCancelled) outcome = status;
    signals.cancel();
  };
  const auto spawn = [&](asio::awaitable<Status> task) {
    asio::co_spawn(io, std::move(task), asio::bind_cancellation_slot(cancel.slot(), on_end));
  };
  if (command == "put") spawn(PutAll(jobs, w[1], {w.begin() + 2, w.end()}));
  if (command == "work") spawn(Work(jobs, w[1]));
  if (command == "feed") spawn(Feed(jobs, w[1]));
  if (command == "count") spawn(Count(jobs, w[1]));
  io.run();
  return outcome;
}

Status RunServer(const std::string& command, const Words& w) {
  quorate::ServiceOptions options{.directory = w[0], .stops_at_signals = true};
  options.on_lead = [](std::optional<std::uint64_t> fence) {
    std::cout << (fence ? "leading, fence " + std::to_string(*fence) : "not leading") << std::endl;
  };
  if (command == "init") return Service::Init(options, {"jobs", w[1], {w.begin() + 2, w.end()}});
  auto machine = std::make_unique<quorate::Typed<Jobs>>();
  const auto service =
      command == "run"
          ? Service::Start(options, std::move(machine))
          : Service::Join(options, {w[1], w[2], w.size() > 3 ? w[3] : ""}, std::move(machine));
  return service ? (*service)->Wait() : service.error();
}

int main(int argc, char** argv) {
  const std::string command = argc > 1 ? argv[1] : "";
  const Words words(argv + std::min(argc, 2), argv + argc);
  const auto is = [&](const char* name, std::size_t least, std::size_t most) {
    return command == name && words.size() >= least && words.size() <= most;
  };
  const bool is_server = is("init", 3, 65) || is("run", 1, 1) || is("join", 3, 4);
  const bool is_client = is("put", 3, words.size()) || is("work", 2, 2) || is("feed", 2, 2) ||
                         is("count", 2, 2) || is("backup", 2, 2);
  if (!is_server && !is_client) {
    (command == "--help" ? std::cout : std::cerr) << kUsage;
    return command == "--help" ? 0 : 64;
  }
  const Status outcome = is_server ? RunServer(command, words) : RunClient(command, words);
  if (!outcome.ok()) std::cerr << "jobs: " << outcome.message() << "\n";
  return outcome.ok() ? 0 : 1;
}
