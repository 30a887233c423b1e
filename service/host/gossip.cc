#include "service/host/gossip.h"

#include <algorithm>
#include <set>
#include <system_error>
#include <thread>

#include "service/common/in_parallel.h"
#include "service/host/host_link.h"

namespace paxos::service::detail {
namespace {

constexpr std::chrono::milliseconds kListeningAtStart{700};
constexpr std::chrono::milliseconds kBetweenCallsOfReplaced{200};
constexpr std::chrono::seconds kCallOfReplacedMax{3};
constexpr std::chrono::seconds kGossipRoundMax{10};
constexpr std::chrono::seconds kBetweenQuietRounds{5};
constexpr std::chrono::seconds kBetweenBusyRounds{1};
constexpr std::chrono::milliseconds kBusyPausePerName{10};
constexpr std::size_t kHostsPerRound = 8;
constexpr std::size_t kReplacedHostsAtOnce = 16;

bool IsAny(const std::string& /*group*/, const InstanceRecord& /*record*/) { return true; }

}  // namespace

Gossip::Gossip(const Launcher::Parts& host, std::function<void()> after_noting)
    : host_(host), after_noting_(std::move(after_noting)) {
  if (const auto own = host_.network.OwnListenerOptions()) {
    has_port_ = true;
    tls_ = own->tls;
  }
}

void Gossip::Start() {
  const Instant end = net::Now() + kListeningAtStart;
  const auto is_alive = [](const std::string& /*group*/, const InstanceRecord& record) {
    return record.IsAlive();
  };
  const bool is_told =
      ExchangeWithAll(HomesIn(host_.known.current()->known.Unpack(), is_alive), kListeningAtStart);
  if (!is_told && has_port_ && !host_.groups.empty() && host_.known.current()->known.size() > 0)
    std::this_thread::sleep_for(end - net::Now());
  has_listened_ = true;
  OnRegisterChanged();
  worker_.DoAfter(kBetweenBusyRounds, [this] { RunRound(); });
}

void Gossip::Stop() {
  std::unique_lock lock(mutex_);
  is_ending_ = true;
  lock.unlock();
  worker_.Join();
  if (caller_) caller_->Join();
  calls_.clear();
}

void Gossip::OnRegisterChanged() try {
  if (HomesOfReplaced(IsAny).empty()) return;
  const std::lock_guard lock(mutex_);
  if (is_ending_) return;
  if (!caller_) caller_.emplace(nullptr, "q-gossip");
  caller_->DoAfter({}, [this] { CallReplacedHosts(); });
} catch (const std::system_error&) {
  // Without a thread, the rounds tell those hosts.
}

// Only the hosts of the successors call, until each address has answered or its host is retired.
void Gossip::CallReplacedHosts() {
  std::erase_if(calls_, [](const auto& each) { return each.second.is_over.load(); });
  const auto is_told = [this, digest = host_.known.current()->digest](const std::string& address) {
    const std::lock_guard lock(mutex_);
    return exchanged_.contains(address) && exchanged_.at(address).first == digest;
  };
  if (!has_port_ || std::ranges::all_of(HomesOfReplaced(IsAny), is_told)) return;
  caller_->DoAfter(kBetweenCallsOfReplaced, [this] { CallReplacedHosts(); });
  const Addresses own = host_.groups.Names();
  const auto has_heir_here = [&](const std::string& group, const InstanceRecord& /*record*/) {
    return std::ranges::binary_search(own, group);
  };
  for (const std::string& address : HomesOfReplaced(has_heir_here))
    if (!is_told(address) && !calls_.contains(address) && calls_.size() < kReplacedHostsAtOnce)
      BeginCall(address);
}

// Each has a thread, since the dial of a machine that is off takes all its time.
void Gossip::BeginCall(const std::string& address) try {
  Call& call = calls_[address];
  call.thread = paxos::detail::StartThread("q-gossip", [this, address, &call] {
    ExchangeWith(address, net::Now() + kCallOfReplacedMax);
    call.is_over = true;
  });
} catch (const std::system_error&) {
  calls_.erase(address);
}

// A round goes over all names, so at a fixed pace the cost of making them would grow with their
// square.
std::chrono::milliseconds Gossip::BusyPauseFor(std::size_t names) {
  return std::clamp<std::chrono::milliseconds>(static_cast<long>(names) * kBusyPausePerName,
                                               kBetweenBusyRounds, kBetweenQuietRounds);
}

void Gossip::RunRound() {
  const auto before = host_.known.current();
  const bool is_founding = NoteOwnGroups();
  after_noting_();
  host_.known.Save();  // the last write may have failed
  const auto noted = host_.known.current();
  if (std::exchange(digest_of_homes_, noted->digest) != noted->digest)
    homes_ = HomesIn(noted->known.Unpack(), IsAny);
  Addresses addresses = homes_;
  std::rotate(addresses.begin(), std::ranges::upper_bound(addresses, last_address_),
              addresses.end());
  addresses.resize(std::min(addresses.size(), kHostsPerRound));
  if (!addresses.empty()) last_address_ = addresses.back();
  ExchangeWithAll(addresses, kGossipRoundMax);
  const bool is_busy = is_founding || before != host_.known.current();
  worker_.DoAfter(is_busy ? BusyPauseFor(noted->known.size()) : kBetweenQuietRounds,
                  [this] { RunRound(); });
}

bool Gossip::NoteOwnGroups() {
  Register news;
  bool is_founding = false;
  for (const std::string& name : host_.groups.Names()) {
    const std::optional<ReplicaInfo> replica = host_.groups.Describe(name);
    if (!replica || !replica->members) continue;
    NoteReplica(news, *replica);
    is_founding = is_founding || !IsFounded(*replica->members);
  }
  static_cast<void>(host_.known.Merge(news));  // `create` tells of a register that is full
  return is_founding;
}

Gossip::Addresses Gossip::HomesOfReplaced(const Filter& counts) const {
  return HomesIn(host_.known.current()->known.retired_and_replaced(), counts);
}

Gossip::Addresses Gossip::HomesIn(const Register& known, const Filter& counts) const {
  std::set<std::string> addresses;
  for (const auto& [group, instances] : known.groups()) {
    for (const auto& [key, record] : instances) {
      if (key.id == InstanceId{} || !counts(group, record)) continue;
      for (const auto& [name, home] : record.homes)
        if (!known.retired_hosts().contains(name)) addresses.insert(home.address);
    }
  }
  addresses.erase(host_.self.client_address);
  return {addresses.begin(), addresses.end()};
}

bool Gossip::ExchangeWithAll(const Addresses& addresses, Duration limit) {
  const Instant deadline = net::Now() + limit;
  std::atomic<bool> is_told = false;
  InParallel("q-gossip", kHostsPerRound, has_port_ ? addresses.size() : 0, [&](std::size_t i) {
    if (ExchangeWith(addresses[i], deadline)) is_told = true;
  });
  return is_told;
}

// Whatever fails is tried again in a later round.
bool Gossip::ExchangeWith(const std::string& address, Instant deadline) {
  const auto is_over = [&] { return is_ending_ || net::Now() >= deadline; };
  if (is_over()) return false;
  HostLink link(address, tls_, kGossipRoundMax);
  link.GiveUpIf(is_over);
  const Result<HostInfo> other = link.Ask({.body = ExchangeRegisters{.is_from_host = true}});
  if (!other) return false;
  const auto ours = host_.known.current();
  const Digests digests{ours->digest, other->register_digest};
  bool is_of_fleet = digests.first == digests.second;
  std::unique_lock lock(mutex_);
  if (!is_of_fleet && (!exchanged_.contains(address) || exchanged_.at(address) != digests)) {
    lock.unlock();
    const Register known = ours->known.Unpack();
    const Result<Register> theirs =
        link.Exchange(known, {.is_from_host = true, .wants_register = true});
    if (!theirs && theirs.error().code() != ErrorCode::kForeign) return false;
    is_of_fleet = theirs && known.IsOfSameFleet(*theirs) &&
                  host_.known.Merge(Believed(*theirs, link.holder(), known)).ok();
    lock.lock();
  }
  exchanged_[address] = digests;
  return is_of_fleet && other->has_listened;
}

}  // namespace paxos::service::detail
