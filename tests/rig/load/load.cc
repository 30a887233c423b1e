#include "tests/rig/load/load.h"

#include <algorithm>

#include "paxos/base/random.h"
#include "paxos/codec/text_writer.h"

namespace rig {

using paxos::Duration;
using paxos::Instant;

Load::Load(paxos::net::Runtime& runtime, const LoadOptions& options, const MakeScript& make_script)
    : runtime_(runtime),
      conns_(std::min(options.conns, options.clients)),
      connections_(runtime, conns_),
      alarm_of_(options.clients, paxos::kNever) {
  figures_.operations.resize(options.clients);
  LoadClient::Options client{
      .number = 0, .client = options.client, .ttl = options.ttl, .observer = options.observer};
  client.client.endpoints = options.endpoints;
  if (options.rate > 0)
    client.interval = std::chrono::duration_cast<Duration>(
        std::chrono::duration<double>(options.clients / options.rate));
  for (UserNumber number = 0; number < options.clients; ++number) {
    client.number = number;
    client.first_after = client.interval / options.clients * (number - number % options.burst);
    client.client.seed = paxos::Mix(options.seed, number);
    clients_.push_back(
        std::make_unique<LoadClient>(client, make_script(number), connections_, *this));
  }
  runtime_.AddTurnHandler(*this);
}

Load::~Load() { runtime_.RemoveTurnHandler(*this); }

// ---- phases ---------------------------------------------------------------------------------

// One thread needs longer to dial many thousand connections than a client waits for one. If all
// began at once, all would give up and begin again, for ever.
bool Load::OpenSessions(Duration at_most) {
  const std::size_t opening_max = conns_ > 2000 ? 16 : 100;
  std::size_t begun = 0;
  std::vector<LoadClient*> opening;
  const auto open_more = [&] {
    std::erase_if(opening, [](const LoadClient* client) { return client->IsReady(); });
    while (opening.size() < opening_max && begun < clients_.size())
      opening.emplace_back(clients_[begun++].get())->Open();
    return opening.empty();
  };
  // What Open queues leaves only at the end of a turn, with which each RunUntil begins.
  const auto has_room = [&] { return std::ranges::any_of(opening, &LoadClient::IsReady); };
  for (const Instant end = paxos::net::Now() + at_most; !open_more();)
    if (!runtime_.RunUntil(has_room, end - paxos::net::Now())) return false;
  return true;
}

void Load::Run() {
  const Instant begin = paxos::net::Now();
  for (const auto& client : clients_) client->Run(begin);
}

void Load::StartMeasuring() {
  const auto clients = clients_.size();
  figures_ = LoadFigures{};
  figures_.operations.resize(clients);
  is_measuring_ = true;
}

void Load::StopMeasuring() { is_measuring_ = false; }

bool Load::FinishOperations(Duration at_most) {
  for (const auto& client : clients_) client->Pause();
  return RunUntilAll(&LoadClient::IsBetweenOperations, at_most);
}

bool Load::CloseSessions(Duration at_most) {
  for (const auto& client : clients_) client->Close();
  return RunUntilAll(&LoadClient::IsIdle, at_most);
}

// This is asked after each turn, so it begins with the client that was not so the last time.
bool Load::RunUntilAll(bool (LoadClient::*is_so)() const, Duration at_most) {
  std::size_t next = 0;
  const auto all_are = [&] {
    for (std::size_t asked = 0; asked < clients_.size(); ++asked) {
      if (!(clients_[next].get()->*is_so)()) return false;
      next = (next + 1) % clients_.size();
    }
    return true;
  };
  return runtime_.RunUntil(all_are, at_most);
}

void Load::SetServers(const std::vector<std::string>& addresses) {
  for (const auto& client : clients_) client->SetServers(addresses);
}

LoadClient* Load::FindHolder() {
  for (const auto& client : clients_)
    if (client->IsWorkingUnderALock()) return client.get();
  return nullptr;
}

const std::string& Load::last_trouble() const {
  return figures_.last_error.empty() ? connections_.last_trouble() : figures_.last_error;
}

// ---- from the clients -----------------------------------------------------------------------

void Load::OnOperation(const LoadClient& client, Instant begin, Instant end) {
  if (!is_measuring_) return;
  figures_.latency.Add(end - begin);
  ++figures_.operations[client.number()];
}

void Load::OnFailure(const LoadClient& /*client*/, const lockservice::CallResult& why) {
  ++figures_.errors;
  figures_.last_error = paxos::ToText(why);
}

void Load::WakeAt(const LoadClient& client, Instant when) {
  Instant& set = alarm_of_[client.number()];
  if (when >= set) return;
  set = when;
  alarms_.emplace(when, client.number());
}

Instant Load::OnTurn(Instant now) {
  while (!alarms_.empty() && alarms_.begin()->first <= now) {
    const auto [when, number] = *alarms_.begin();
    alarms_.erase(alarms_.begin());
    if (alarm_of_[number] != when) continue;
    alarm_of_[number] = paxos::kNever;
    clients_[number]->OnTime();
  }
  return alarms_.empty() ? paxos::kNever : alarms_.begin()->first;
}

}  // namespace rig
