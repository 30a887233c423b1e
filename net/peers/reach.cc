#include "net/peers/reach.h"

#include <algorithm>
#include <array>
#include <variant>

namespace paxos::net::detail {
namespace {

struct AddressField {
  const char* name;
  std::string MemberInfo::*address;
};
constexpr std::array<AddressField, 2> kAddressFields{
    {{"peer", &MemberInfo::peer_address}, {"client", &MemberInfo::client_address}}};

// So is an address that is not known.
bool IsOfOneMachine(const std::string& text) {
  const Result<Address> address = ParseAddress(text);
  return !address || IsLoopback(*address) || IsWildcard(*address);
}

}  // namespace

// Debian and Ubuntu map a machine's own name to 127.0.1.1.
std::string WhyOutOfReach(const Address& known, const Address& listen, std::string_view option) {
  if (IsWildcard(known)) {
    return ShortText(known) + " is an address to listen on, which other machines do not reach: " +
           "give the members this machine's own address, and set " + std::string(option);
  }
  if (IsNumeric(listen) || IsLoopback(listen)) return {};
  const auto found = Resolve(listen);
  if (!found || !IsLoopback(found->front())) return {};
  return ShortText(listen) + " is " + ShortText(found->front()) +
         " here, which other machines do not reach: name another address with " +
         std::string(option);
}

Status CheckFoundersReach(const std::vector<MemberInfo>& founders) {
  for (const auto& [name, address] : kAddressFields) {
    const auto local = std::ranges::find_if(founders, IsOfOneMachine, address);
    const auto far = std::ranges::find_if_not(founders, IsOfOneMachine, address);
    if (local == founders.end() || far == founders.end()) continue;
    return {ErrorCode::kInvalidArgument,
            "node " + local->name + ": " + name + " address " + (*local).*address +
                " is out of reach for other machines, such as that of " + far->name + " (" +
                (*far).*address + "): name an address that they reach"};
  }
  return Status::Ok();
}

Status CheckOthersReach(const MemberInfo& member, const std::vector<MemberInfo>& members) {
  std::vector<MemberInfo> others = members;
  std::erase_if(others, [&](const MemberInfo& each) { return each.node == member.node; });
  for (const auto& [name, address] : kAddressFields) {
    const std::string& own = member.*address;
    if (own.empty() || !IsOfOneMachine(own) || others.empty() ||
        std::ranges::any_of(others, IsOfOneMachine, address))
      continue;
    return {ErrorCode::kInvalidArgument,
            name + (": " + own) +
                " is out of reach for other machines: name an address that they reach"};
  }
  return Status::Ok();
}

Status CheckChangeReaches(const MemberChange& change, const std::vector<MemberInfo>& members) {
  if (const auto* add = std::get_if<AddMember>(&change))
    return CheckOthersReach(add->member, members);
  const auto* update = std::get_if<UpdateMember>(&change);
  if (update == nullptr) return Status::Ok();
  return CheckOthersReach({.node = update->node,
                           .peer_address = update->peer_address.value_or(""),
                           .client_address = update->client_address.value_or("")},
                          members);
}

}  // namespace paxos::net::detail
