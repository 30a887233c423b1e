// A Register that is kept as its encoding. A host remembers each name for ever [N1], and a Register
// takes six times as much memory. It never changes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/codec/archive.h"
#include "service/files/register.h"

namespace paxos::service::detail {

class PackedRegister {
 public:
  // It decodes only the names that `news` has, and copies the bytes of the others.
  [[nodiscard]] PackedRegister MergedWith(const Register& news) const;
  [[nodiscard]] Register Unpack() const { return *Decode<Register>(bytes_); }

  [[nodiscard]] const std::string& bytes() const { return bytes_; }
  // How many names of groups it has.
  [[nodiscard]] std::size_t size() const { return ends_.size(); }
  // The retired hosts and users, and the instances that were replaced.
  [[nodiscard]] const Register& retired_and_replaced() const { return retired_and_replaced_; }

  // ---- as in Register
  [[nodiscard]] Register::Instances InstancesOf(const std::string& group) const;
  [[nodiscard]] bool HasEnded(const std::string& group, const InstanceKey& key) const;
  [[nodiscard]] bool Includes(const Register& other) const {
    return PartFor(other).Includes(other);
  }
  [[nodiscard]] bool IsAllNamedBy(const net::Certified& who) const;

 private:
  // A group's name and its instances, encoded.
  [[nodiscard]] std::string_view EntryAt(std::size_t index) const;
  [[nodiscard]] std::string_view NameAt(std::size_t index) const;
  // The retired names, and the groups that `other` has too.
  [[nodiscard]] Register PartFor(const Register& other) const;

  std::string bytes_ = Encode(Register{});
  std::size_t begin_ = 0;            // of the first entry in `bytes_`
  std::vector<std::uint32_t> ends_;  // of the entries, counted from `begin_`
  Register retired_and_replaced_;
};

}  // namespace paxos::service::detail
