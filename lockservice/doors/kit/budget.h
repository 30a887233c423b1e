// Room of a server that all its clients share, such as the memory for answers. A budget counts what
// each user holds, so that one cannot take it all: when it is used up, users who hold less than an
// eighth of it still get a further quarter. Clients without a login count by their IP address.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "lockservice/access/caller.h"

namespace lockservice::doors {

// The user's name, or else the IP address.
std::string_view PayerOf(const Caller& caller);

class Budget {
  struct Held {
    std::size_t amount = 0;
    std::size_t shares = 0;
  };
  using Payers = std::map<std::string, Held, std::less<>>;

 public:
  using Warn = std::function<void(const std::string& line)>;

  // What one request or connection holds, until it is destroyed. The budget must outlive it.
  class Share {
   public:
    Share() = default;
    Share(Budget& budget, std::string_view payer, std::size_t amount = 0);
    Share(Share&& other) noexcept { *this = std::move(other); }
    Share& operator=(Share&& other) noexcept;
    ~Share();

    [[nodiscard]] bool HasRoomFor(std::size_t more) const;
    // It does not ask for room.
    void Resize(std::size_t amount);
    void CountRefusal() const { budget_->CountRefusal(payer()); }

    [[nodiscard]] std::size_t amount() const { return amount_; }
    [[nodiscard]] const std::string& payer() const { return payer_->first; }
    [[nodiscard]] std::size_t of_payer() const { return payer_->second.amount; }

   private:
    Budget* budget_ = nullptr;
    Payers::iterator payer_{};
    std::size_t amount_ = 0;
  };

  // `warn` must outlive it, and may be null. Without a limit, it only counts refusals.
  Budget(const char* name, const Warn& warn, std::size_t limit = 0)
      : name_(name), warn_(warn), limit_(limit) {}
  Budget(const Budget&) = delete;
  Budget& operator=(const Budget&) = delete;

  void SetLimit(std::size_t limit) { limit_ = limit; }
  // Also logs who was refused, and who holds the most.
  void CountRefusal(std::string_view payer);

  [[nodiscard]] const char* name() const { return name_; }
  [[nodiscard]] std::size_t limit() const { return limit_; }
  [[nodiscard]] std::size_t used() const { return used_; }
  [[nodiscard]] std::uint64_t refusals() const { return refusals_; }

 private:
  const char* name_;
  const Warn& warn_;
  std::size_t limit_;
  std::size_t used_ = 0;
  std::uint64_t refusals_ = 0;
  Payers payers_;
  std::string last_refused_;
};

// All budgets of a server. docs/reference/limits.md lists them by these names.
struct Budgets {
  Budget::Warn warn{};
  // ---- The gateway and the HTTP server set these limits.
  Budget call_bytes{"call_bytes", warn};
  Budget wait_bytes{"wait_bytes", warn};
  Budget read_bytes{"read_bytes", warn};
  Budget watch_bytes{"watch_bytes", warn};
  Budget waits{"waits", warn};
  Budget http_bytes{"http_bytes", warn};

  Budget stream_bytes{"stream_bytes", warn, std::size_t{256} << 20};
  Budget etcd_watchers{"etcd_watchers", warn, 200'000};
  Budget zookeeper_watches{"zookeeper_watches", warn, 500'000};
  // ---- These are in the lock table, which has their limits and gauges.
  Budget keys{"keys", warn};
  Budget key_history{"key_history", warn};
  Budget locks{"locks", warn};

  [[nodiscard]] auto all() const {
    return std::array{&call_bytes,  &wait_bytes,   &read_bytes,    &watch_bytes,       &waits,
                      &http_bytes,  &stream_bytes, &etcd_watchers, &zookeeper_watches, &keys,
                      &key_history, &locks};
  }
};

}  // namespace lockservice::doors
