#include "tests/rig/load/script.h"

#include <cstdlib>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace rig {

using lockservice::Client;
using lockservice::Completion;
using lockservice::Granted;
using lockservice::OwnerId;
using lockservice::Token;
using paxos::Instant;

namespace {

constexpr OwnerId kOwner{1};
constexpr Next kGoOn{Next::Kind::kGoOn};
constexpr Next kDone{Next::Kind::kDone};
constexpr Next kFailed{Next::Kind::kFailed};

lockservice::AcquireOptions AcquireOf(const std::string& lock) {
  lockservice::AcquireOptions acquire;
  acquire.name = lock;
  acquire.owner = kOwner;
  return acquire;
}

lockservice::ReleaseOptions ReleaseOf(const std::string& lock, Token token) {
  lockservice::ReleaseOptions release;
  release.name = lock;
  release.owner = kOwner;
  release.token = token;
  return release;
}

template <class Result>
bool Is(const Completion& completion) {
  return std::holds_alternative<Result>(completion.result);
}

class CommitScript final : public Script {
 public:
  void Begin(Instant now, Client& client) override { client.Touch(now); }
  Next OnCompletion(Instant /*now*/, Client& /*client*/, const Completion& completion) override {
    return Is<lockservice::Touched>(completion) ? kDone : kFailed;
  }
};

class LockScript final : public Script {
 public:
  LockScript(std::string lock, std::string_view note) : lock_(std::move(lock)), note_(note) {}

  void Begin(Instant now, Client& client) override {
    lockservice::AcquireOptions acquire = AcquireOf(lock_);
    acquire.note = note_;
    client.Acquire(now, std::move(acquire));
  }
  Next OnCompletion(Instant now, Client& client, const Completion& completion) override {
    if (Is<lockservice::Released>(completion)) return kDone;
    const auto* granted = std::get_if<Granted>(&completion.result);
    if (granted == nullptr) return kFailed;
    client.Release(now, ReleaseOf(lock_, granted->token));
    return kGoOn;
  }

 private:
  std::string lock_;
  std::string_view note_;
};

class HoldScript final : public Script {
 public:
  explicit HoldScript(std::string prefix) : prefix_(std::move(prefix)) {}

  void Begin(Instant now, Client& client) override {
    lockservice::AcquireOptions acquire = AcquireOf(prefix_ + std::to_string(++taken_));
    acquire.note = "held by lockbench, so that the servers have some state";
    client.Acquire(now, std::move(acquire));
  }
  Next OnCompletion(Instant /*now*/, Client& /*client*/, const Completion& completion) override {
    return Is<Granted>(completion) ? kDone : kFailed;
  }

 private:
  std::string prefix_;
  std::uint64_t taken_ = 0;
};

// The first operation, which takes the lock, falls into the warm-up.
class ReadScript final : public Script {
 public:
  explicit ReadScript(std::string lock) : lock_(std::move(lock)) {}

  void Begin(Instant now, Client& client) override {
    if (token_ == Token{}) {
      client.Acquire(now, AcquireOf(lock_));
    } else {
      client.Read(now, lockservice::Check{lock_, token_});
    }
  }
  Next OnCompletion(Instant /*now*/, Client& /*client*/, const Completion& completion) override {
    if (const auto* granted = std::get_if<Granted>(&completion.result)) {
      token_ = granted->token;
      return kDone;
    }
    const auto* read = std::get_if<lockservice::ReadResult>(&completion.result);
    const lockservice::QueryReply valid = lockservice::TokenStanding::kValid;
    return read != nullptr && read->reply == valid ? kDone : kFailed;
  }

 private:
  std::string lock_;
  Token token_{};
};

class ClaimScript final : public Script {
 public:
  explicit ClaimScript(const lockservice::Claim& claim) : claims_{claim} {}

  void Begin(Instant now, Client& client) override {
    client.Call(now, lockservice::Take{claims_, kOwner});
  }
  Next OnCompletion(Instant now, Client& client, const Completion& completion) override {
    if (Is<lockservice::Released>(completion)) return kDone;
    const auto* taken = std::get_if<lockservice::Taken>(&completion.result);
    if (taken == nullptr) return kFailed;
    client.Call(now, lockservice::Give{claims_, kOwner, taken->token});
    return kGoOn;
  }

 private:
  std::vector<lockservice::Claim> claims_;
};

class StampScript final : public Script {
 public:
  explicit StampScript(std::string value) : value_(std::move(value)) {}

  void Begin(Instant now, Client& client) override {
    const lockservice::PutValue put{value_, std::to_string(now.time_since_epoch().count())};
    client.Call(now, lockservice::Transact{.owner = kOwner, .writes = {put}});
  }
  Next OnCompletion(Instant /*now*/, Client& /*client*/, const Completion& completion) override {
    return Is<lockservice::Committed>(completion) ? kDone : kFailed;
  }

 private:
  std::string value_;
};

// The first operation finds out where the watch begins.
class WatchScript final : public Script {
 public:
  explicit WatchScript(std::string value) : value_(std::move(value)) {}

  void Begin(Instant now, Client& client) override {
    if (after_) {
      client.Read(now, lockservice::ReadEvents{value_, false, *after_, lockservice::kWatchWaitMax});
    } else {
      client.Read(now, lockservice::GetValue{value_});
    }
  }
  Next OnCompletion(Instant /*now*/, Client& /*client*/, const Completion& completion) override {
    const auto* read = std::get_if<lockservice::ReadResult>(&completion.result);
    if (read == nullptr) return kFailed;
    const auto* page = std::get_if<lockservice::EventPage>(&read->reply);
    after_ = page != nullptr ? page->through : lockservice::EndOf(read->index);
    if (page == nullptr) return {Next::Kind::kHeard};
    stamps_.clear();
    for (const lockservice::Event& event : page->events)
      stamps_.emplace_back(paxos::Duration{std::strtoll(event.data.c_str(), nullptr, 10)});
    return page->compacted ? kFailed : Next{.kind = Next::Kind::kHeard, .events = stamps_};
  }

 private:
  std::string value_;
  std::optional<lockservice::EventPosition> after_;
  std::vector<Instant> stamps_;
};

}  // namespace

std::unique_ptr<Script> MakeCommitScript() { return std::make_unique<CommitScript>(); }

std::unique_ptr<Script> MakeLockScript(const std::string& lock, std::string_view note) {
  return std::make_unique<LockScript>(lock, note);
}

std::unique_ptr<Script> MakeHoldScript(const std::string& prefix) {
  return std::make_unique<HoldScript>(prefix);
}

std::unique_ptr<Script> MakeReadScript(const std::string& lock) {
  return std::make_unique<ReadScript>(lock);
}

std::unique_ptr<Script> MakeClaimScript(const lockservice::Claim& claim) {
  return std::make_unique<ClaimScript>(claim);
}

std::unique_ptr<Script> MakeStampScript(const std::string& value) {
  return std::make_unique<StampScript>(value);
}

std::unique_ptr<Script> MakeWatchScript(const std::string& value) {
  return std::make_unique<WatchScript>(value);
}

}  // namespace rig
