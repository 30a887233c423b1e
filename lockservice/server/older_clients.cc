#include "lockservice/server/older_clients.h"

#include <variant>

namespace lockservice::detail {
namespace {

// Calls `each` with every mode and door of an answer, which may be const.
template <class Reply, class Each>
void ForModesAndDoors(Reply& reply, Each each) {
  const auto of_all = [&each](auto& things) {
    for (auto& thing : things) each(thing.mode);
  };
  if (auto* lock = std::get_if<LockDetail>(&reply)) {
    of_all(lock->holds);
    of_all(lock->waiters);
  }
  if (auto* modes = std::get_if<LockModes>(&reply)) of_all(modes->occupancies);
  if (auto* session = std::get_if<SessionView>(&reply)) of_all(session->waits);
  if (auto* page = std::get_if<EventPage>(&reply)) of_all(page->events);
  if (auto* view = std::get_if<LeaseView>(&reply); view != nullptr && view->lease)
    each(view->lease->tenant.door);
}

Mode Older(Mode mode) { return IsOfRecipe(mode) ? Mode::kShared : mode; }
Door Older(Door door) { return door == Door::kZooKeeper ? Door::kNative : door; }

template <class Read>
std::optional<ResponseBody> Older(const Read* read) {
  if (read == nullptr) return std::nullopt;
  bool differs = false;
  ForModesAndDoors(read->reply, [&differs](auto value) { differs |= Older(value) != value; });
  if (!differs) return std::nullopt;
  Read older = *read;
  ForModesAndDoors(older.reply, [](auto& value) { value = Older(value); });
  return older;
}

}  // namespace

std::optional<ResponseBody> ForOlderClient(const ResponseBody& body, std::uint32_t level) {
  if (level >= kKeysClientLevel) return std::nullopt;
  if (const auto* stale = std::get_if<StaleResult>(&body)) return Older(stale);
  return Older(std::get_if<ReadResult>(&body));
}

}  // namespace lockservice::detail
