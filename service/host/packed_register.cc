#include "service/host/packed_register.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace paxos::service::detail {

PackedRegister PackedRegister::MergedWith(const Register& news) const {
  Register part = PartFor(news);
  part.Merge(news);
  PackedRegister merged;
  merged.retired_and_replaced_ = retired_and_replaced_;
  merged.retired_and_replaced_.Merge(part.OnlyRetired());
  std::string entries;
  const auto add = [&](std::string_view entry) {
    entries += entry;
    merged.ends_.push_back(static_cast<std::uint32_t>(entries.size()));
  };
  std::size_t next = 0;
  for (const auto& [name, instances] : part.groups()) {
    for (; next < size() && NameAt(next) <= name; ++next)
      if (NameAt(next) != name) add(EntryAt(next));
    add(Encode(name) + Encode(instances));
    merged.retired_and_replaced_.Forget(name);
    for (const auto& [key, record] : instances)
      if (record.fate == Fate::kReplaced) merged.retired_and_replaced_.Note(name, key, record);
  }
  for (; next < size(); ++next) add(EntryAt(next));
  const std::string count = Encode(merged.size());
  merged.begin_ = count.size();
  merged.bytes_ = count + entries + Encode(part.retired_hosts()) + Encode(part.retired_users());
  merged.bytes_.shrink_to_fit();
  return merged;
}

Register::Instances PackedRegister::InstancesOf(const std::string& group) const {
  const auto all = std::views::iota(0U, static_cast<unsigned>(size()));
  const auto found =
      std::ranges::partition_point(all, [&](unsigned i) { return NameAt(i) < group; });
  if (found == all.end() || NameAt(*found) != group) return {};
  return std::move(Decode<std::pair<std::string, Register::Instances>>(EntryAt(*found))->second);
}

bool PackedRegister::HasEnded(const std::string& group, const InstanceKey& key) const {
  Register one;
  for (const auto& [listed, record] : InstancesOf(group)) one.Note(group, listed, record);
  return one.HasEnded(group, key);
}

bool PackedRegister::IsAllNamedBy(const net::Certified& who) const {
  for (std::size_t i = 0; i < size(); ++i)
    if (!net::detail::NamesGroup(who, NameAt(i))) return false;
  return true;
}

std::string_view PackedRegister::EntryAt(std::size_t index) const {
  const std::size_t from = index == 0 ? 0 : ends_[index - 1];
  return std::string_view(bytes_).substr(begin_ + from, ends_[index] - from);
}

std::string_view PackedRegister::NameAt(std::size_t index) const {
  return BinaryReader(EntryAt(index)).ReadView();
}

Register PackedRegister::PartFor(const Register& other) const {
  Register part = retired_and_replaced_.OnlyRetired();
  for (const std::string& name : std::views::keys(other.groups()))
    for (const auto& [key, record] : InstancesOf(name)) part.Note(name, key, record);
  return part;
}

}  // namespace paxos::service::detail
