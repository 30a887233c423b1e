// Looks a name up while the loop goes on. The system may take long over it and cannot be stopped,
// so each look-up has a thread that nobody waits for, not even the end of the process.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "net/loop/address.h"
#include "net/loop/bell.h"
#include "quorate/result.h"

namespace paxos::net {

class Lookup {
 public:
  // As Resolve (address.h) has it.
  using Found = Result<std::vector<Address>>;

  // `done` is called once, from the loop; it may destroy the Lookup. Any thread may destroy `done`.
  Lookup(Runtime& runtime, const Address& address, std::function<void(const Found&)> done);
  // Nothing is called any more.
  ~Lookup() { bell_->TurnOff(); }
  Lookup(const Lookup&) = delete;
  Lookup& operator=(const Lookup&) = delete;

 private:
  std::shared_ptr<detail::Bell> bell_;
};

}  // namespace paxos::net
