// The memory of the HTTP port for requests and responses, and the line in which long answers wait
// for it. One long answer is made at a time, and only for a connection that has read most of its
// earlier ones. So a client that does not read holds one answer, and delays only itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>

#include "lockservice/doors/http/message.h"
#include "lockservice/doors/http/server/schedule.h"
#include "lockservice/doors/kit/budget.h"

namespace lockservice::doors::http {

class Buffers {
 public:
  // What one connection has in memory.
  class Account {
   public:
    struct Leave {
      std::uint64_t id;
      void operator()(Account* account) const { account->Withdraw(id); }
    };
    // A place in the line, and then the right to make an answer. The account must outlive it.
    using Ticket = std::unique_ptr<Account, Leave>;

    Account(Buffers& buffers, const std::string& remote);
    Account(const Account&) = delete;
    Account& operator=(const Account&) = delete;
    ~Account() { buffers_.LookSoon(); }

    // The user of the latest request pays.
    void ChargeTo(const Caller& caller);
    // `bytes` is all that the connection would have, or has. `unsent` is the part for responses.
    [[nodiscard]] bool HasRoomFor(std::size_t bytes) const;
    void Book(std::size_t bytes, std::size_t unsent);
    void CountRefusal() const { share_.CountRefusal(); }

    [[nodiscard]] Ticket WhenRoomForLongAnswer(std::size_t cost, std::function<void()> then);

   private:
    friend class Buffers;
    struct Waiter {
      std::size_t cost = 0;
      std::function<void()> then{};
    };

    void Withdraw(std::uint64_t id);
    [[nodiscard]] bool HasRoomForLongAnswer() const;

    Buffers& buffers_;
    Budget::Share share_;
    std::size_t unsent_ = 0;
    std::map<std::uint64_t, Waiter> waiting_;
    std::list<Account*>::iterator place_{};  // while any waits
  };

  // All must outlive it.
  Buffers(Budget& budget, const HttpLimits& limits, Schedule& schedule);

  [[nodiscard]] std::size_t shared_bytes() const { return budget_.used(); }
  // Somebody is waiting for memory, or soon will.
  [[nodiscard]] bool AreShort() const {
    return budget_.used() > budget_.limit() / 2 || (!line_.empty() && making_ == 0);
  }

 private:
  void LookSoon();
  void Look();

  Budget& budget_;
  const std::size_t own_bytes_;
  Schedule& schedule_;
  std::list<Account*> line_;
  std::uint64_t last_id_ = 0;
  std::uint64_t making_ = 0;  // the ticket whose answer is being made
  Schedule::Ticket next_look_;
};

}  // namespace lockservice::doors::http
