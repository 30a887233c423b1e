#include "lockservice/objects/force.h"

#include <algorithm>
#include <utility>

#include "lockservice/objects/leases/script_commit.h"
#include "lockservice/objects/leases/upkeep.h"

namespace lockservice::detail {
namespace {

constexpr std::string_view kSignatureBegins = " [by ";

std::string UserAndAddress(const Origin& caller) {
  return (caller.user.empty() ? "a client" : caller.user) + " at " + caller.address;
}

}  // namespace

void SignReason(std::string& reason, Origin breaker) {
  if (reason.size() > kBusyNoteBytesMax) return;  // it will be refused
  breaker.Shorten();
  const std::string signature = std::string(kSignatureBegins) + UserAndAddress(breaker) + "]";
  std::size_t size = std::min(reason.size(), kBusyNoteBytesMax - signature.size());
  for (int i = 0; i < 3 && (static_cast<unsigned char>(reason[size]) & 0xc0U) == 0x80; ++i) --size;
  reason.resize(size);
  reason += signature;
}

SignedReason SplitReason(std::string_view text) {
  const std::size_t begin = text.rfind(kSignatureBegins);
  if (begin == std::string_view::npos || !text.ends_with(']')) return {text};
  std::string_view breaker = text.substr(begin + kSignatureBegins.size());
  breaker.remove_suffix(1);
  if (breaker.find(" at ") == std::string_view::npos) return {text};
  return {text.substr(0, begin), breaker};
}

bool MayBeForce(const LeaseCall& call) {
  const Door door = call.tenant.door;
  // Only a client of the HTTP door shows a token itself. The other doors look tokens up.
  const auto frees_blindly = [door](const auto& action) {
    const auto* free = std::get_if<FreeHeld>(&action);
    return free != nullptr && door != Door::kHttp && !free->proof.note;
  };
  if (const std::optional<ScriptCommit> commit = AsScriptCommit(call.action))
    return std::ranges::any_of(commit->together.steps, frees_blindly);
  if (const auto* edit = std::get_if<EditKeys>(&call.action)) {
    return std::ranges::any_of(edit->steps, [edit](const EditStep& step) {
      const auto* put = std::get_if<PutKey>(&step);
      return std::holds_alternative<DeleteKeys>(step) ||
             (put != nullptr && put->lease && edit->space == KeySpace::kFlat);
    });
  }
  if (const auto* rewrite = std::get_if<RewriteHeld>(&call.action))
    return rewrite->sequel == Sequel::kHoldIsReleased;
  if (std::holds_alternative<CloseLease>(call.action))
    return door == Door::kEtcd || door == Door::kConsul;
  return frees_blindly(call.action) || ExpiresALease(call);
}

bool IsAnotherClient(const Origin& caller, const Origin& holder) {
  const auto host = [](std::string_view address) { return address.substr(0, address.rfind(':')); };
  return !holder.address.empty() &&
         (host(caller.address) != host(holder.address) || caller.program != holder.program ||
          caller.user != holder.user);
}

Force Force::Of(const LeaseCall& call, Origin caller) {
  const auto* edit = std::get_if<EditKeys>(&call.action);
  if (ExpiresALease(call)) caller.program = kForcingProgram;
  // The other doors name the holder's lease as the writer, whoever calls.
  const bool names_own = edit != nullptr && call.tenant.door == Door::kZooKeeper;
  return {std::move(caller), call.tenant.door, names_own ? edit->writer : LeaseId{}};
}

bool Force::IsAgainst(paxos::SessionId session, const Origin& holder) const {
  if (caller.program == kForcingProgram) return true;
  return own != LeaseId{} ? own != session : IsAnotherClient(caller, holder);
}

std::string Force::Reason() const { return "by force: " + UserAndAddress(caller); }

}  // namespace lockservice::detail
