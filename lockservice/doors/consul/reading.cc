// GET /v1/kv/: one key or all with a prefix, at once or when something has changed.
#include <memory>
#include <utility>
#include <vector>

#include "lockservice/doors/consul/entry.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::consul {
namespace {

void WhenChanged(const Call& call, const ReadEvents& read, const Call::Then<Change>& then) {
  call.Read(read, [call, read, then](const ReadResult& result) {
    const auto& page = std::get<EventPage>(result.reply);
    if (!page.events.empty()) return then(page.events.front().change);
    if (page.compacted) return then(Change::kPut);
    ReadEvents next = read;
    next.after = page.through;
    WhenChanged(call, next, then);
  });
}

paxos::CommandIndex IndexAsked(const Call& call) {
  return paxos::CommandIndex{call.Number("index").value_or(0)};
}

// The index of the last change in `span`. If that is too long ago to find, it is one at which the
// span was as it is: the client's own, if that will do.
paxos::CommandIndex IndexOf(const Call& call, const KeySpan& span, paxos::CommandIndex known) {
  constexpr std::size_t kEventsMax = 20'000;
  const KeyFeed feed = call.feed();
  const auto events = feed.history.ForWatchers({});
  paxos::CommandIndex searched = feed.applied;
  auto at = events.end();
  for (std::size_t count = 0; at != events.begin() && count < kEventsMax; ++count) {
    searched = (--at)->version;
    if (at->key().space == KeySpace::kFlat && span.Contains(at->key().name)) return searched;
  }
  if (at == events.begin() && feed.history.forgotten_here() == Revision{})
    return paxos::CommandIndex{std::max(feed.first, Revision{1}).value()};
  return known >= searched && known <= feed.applied ? known : feed.applied;
}

// ---- one key

constexpr std::chrono::milliseconds kPauseAtForgotten{100};

// What is shown of a lock that has no key, or is lost, can change without a write.
// An absent key may have changed at any index that is forgotten.
paxos::CommandIndex IndexOf(const Call& call, const KeyLook& look) {
  if (look.IsLost() || (look.IsHeld() && !look.HasClaim())) return call.feed().applied;
  const leasing::HoldEnds::Last ends = call.gateway().LastEndsOf(look.name);
  if (look.entry) return std::max(ends.any, look.entry->modify_index);
  return std::max({ends.any, ends.cleared, leasing::HoldEnds::ForgottenAt(call.feed())});
}

void ShowEntry(const Call& call, const std::optional<Entry>& entry, paxos::CommandIndex index) {
  http::HttpResponse response = Error(404, "");
  if (entry && call.Parameter("raw")) {
    response = {200, entry->value, "application/octet-stream"};
  } else if (entry) {
    response = {.body = "[" + entry->Json() + "]"};
  }
  call.Reply(WithIndex(std::move(response), index));
}

// npm's Lock takes no notice of a key that is gone, but gives up on one without its session.
void ShowAnew(const Call& call, const std::string& key, std::optional<Change> change) {
  LookAtKey(call, key, [call, change](const KeyLook& look) {
    // The index that was asked for may be that of a lock without a key, and must not go back.
    const paxos::CommandIndex asked = IndexAsked(call);
    paxos::CommandIndex index = IndexOf(call, look);
    if (index < asked) index = change ? call.feed().applied : asked;
    ShowEntry(call, change == Change::kBroken ? look.entry.value_or(look.Remains()) : look.entry,
              index);
  });
}

// A break of one lock ends the session for all of them, but is an event only of that one.
void ShowWhenLost(const Call& call, const std::string& key) {
  call.exchange().After(kLookEvery, [call, key] {
    const std::optional<leasing::Sight> sight = call.Glance(key);
    if (!sight || !sight->IsOf(Door::kConsul) || !sight->IsLost()) return ShowWhenLost(call, key);
    ShowAnew(call, key, sight->is_broken ? Change::kBroken : Change::kExpired);
  });
}

// The events after the key's index may be long forgotten, so an unchanged key waits from here on.
// Whichever of the three waits ends first answers, and that ends the others.
void ReadOneKey(const Call& call, const std::string& key, const Blocking& blocking) {
  LookAtKey(call, key, [call, key, blocking](const KeyLook& look) {
    const paxos::CommandIndex index = IndexOf(call, look);
    if (!blocking.WaitsAt(look.sight.index)) return ShowEntry(call, look.entry, index);
    const paxos::CommandIndex after = index == blocking.index ? look.sight.index : blocking.index;
    // That index is soon forgotten in its turn, and the client must not spin.
    const bool is_guess =
        !look.entry && after < index && index == call.feed().events.forgotten().index;
    WhenChanged(call, {key, false, EndOf(after), kWatchWaitMax, 1},
                [call, key, is_guess](Change change) {
                  if (!is_guess) return ShowAnew(call, key, change);
                  call.exchange().After(kPauseAtForgotten, [=] { ShowAnew(call, key, change); });
                });
    ShowWhenLost(call, key);
    call.exchange().After(blocking.wait, [call, key] { ShowAnew(call, key, std::nullopt); });
  });
}

// ---- a prefix

// With a separator, the keys that go on behind it are listed as one.
std::string NameOf(const std::string& key, const std::string& prefix, std::string_view separator) {
  const std::size_t at = separator.empty() ? std::string::npos : key.find(separator, prefix.size());
  return http::JsonString(at == std::string::npos ? key : key.substr(0, at + separator.size()));
}

// The entries are of one state, however many turns their text takes.
struct PrefixListing {
  paxos::CommandIndex index{};
  std::vector<Entry> entries{};
  std::string text{};
  std::string last_item{};
};

void ShowPrefixNow(const Call& call, const std::string& prefix) {
  const bool wants_names = call.Parameter("keys").has_value();
  const std::string_view separator =
      call.Parameter("separator").value_or(call.Parameter("seperator").value_or(""));
  paxos::Result<KeyPage> page = call.ListKeysNow(
      {.list = {.span = KeySpan::OfPrefix(prefix),
                .detail = wants_names ? KeyDetail::kWithoutBytes : KeyDetail::kAll}});
  if (!page.has_value()) return call.Fail(page.error());
  const auto listing = std::make_shared<PrefixListing>(
      PrefixListing{IndexOf(call, KeySpan::OfPrefix(prefix), IndexAsked(call))});
  // A server with a shorter history may have given the client a later index for the same state.
  if (IndexAsked(call) <= call.feed().applied)
    listing->index = std::max(listing->index, IndexAsked(call));
  listing->entries.reserve(page->keys.size());
  for (KeyRecord& key : page->keys) {
    if (auto entry = EntryOf(call, std::move(key))) listing->entries.push_back(*std::move(entry));
  }
  const auto add = [=](std::size_t place) {
    const Entry entry = std::move(listing->entries[place]);
    std::string item = wants_names ? NameOf(entry.key, prefix, separator) : entry.Json();
    if (item != listing->last_item) listing->text.append(place == 0 ? "[" : ",").append(item);
    listing->last_item = std::move(item);
    return listing->last_item.size();
  };
  call.exchange().InPieces(listing->entries.size(), add, [=] {
    std::string& text = listing->text;
    if (text.empty() && wants_names && prefix.empty()) text = "[";
    if (text.empty()) return call.Reply(WithIndex(Error(404, ""), listing->index));
    call.Reply(WithIndex({.body = std::move(text) + "]"}, listing->index));
  });
}

void ShowPrefix(const Call& call, const std::string& prefix) {
  const std::size_t cost = call.CostOf(KeySpan::OfPrefix(prefix));
  if (cost <= leasing::kShortListingBytes) return ShowPrefixNow(call, prefix);
  call.exchange().WhenRoomForLongAnswer(cost, [call, prefix] { ShowPrefixNow(call, prefix); });
}

void ReadPrefix(const Call& call, const std::string& prefix, const Blocking& blocking) {
  call.CatchUp([call, prefix, blocking] {
    if (!blocking.WaitsAt(call.feed().applied)) return ShowPrefix(call, prefix);
    const auto show = [call, prefix] { call.CatchUp([=] { ShowPrefix(call, prefix); }); };
    const bool is_unchanged =
        IndexOf(call, KeySpan::OfPrefix(prefix), blocking.index) == blocking.index;
    WhenChanged(call,
                {prefix, true, EndOf(is_unchanged ? call.feed().applied : blocking.index),
                 kWatchWaitMax, 1},
                [show](Change /*change*/) { show(); });
    call.exchange().After(blocking.wait, show);
  });
}

}  // namespace

void ReadKey(const Call& call, const std::string& key) {
  const bool is_prefix = call.Parameter("recurse") || call.Parameter("keys");
  if (!is_prefix && !call.CheckKey(key)) return;
  if (const std::optional<Blocking> blocking = call.ReadBlocking())
    is_prefix ? ReadPrefix(call, key, *blocking) : ReadOneKey(call, key, *blocking);
}

}  // namespace lockservice::doors::consul
