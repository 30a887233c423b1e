// GET /v1/kv/: one key or all with a prefix, at once or when something has changed.
#include <memory>
#include <utility>
#include <vector>

#include "lockservice/doors/consul/entry.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::consul {
namespace {

// If the events behind `read.after` are forgotten, it goes on from `unchanged_until`.
void WhenChanged(const Call& call, const ReadEvents& read, const Call::Then<Change>& then,
                 std::optional<EventPosition> unchanged_until = {}) {
  call.Read(read, [call, read, then, unchanged_until](const ReadResult& result) {
    const auto& page = std::get<EventPage>(result.reply);
    if (!page.events.empty()) return then(page.events.front().change);
    if (page.compacted && !unchanged_until) return then(Change::kPut);
    ReadEvents next = read;
    next.after = page.compacted ? unchanged_until.value_or(page.through) : page.through;
    WhenChanged(call, next, then);
  });
}

// ---- one key

void ShowEntry(const Call& call, const std::optional<Entry>& entry) {
  http::HttpResponse response = Error(404, "");
  if (entry && call.Parameter("raw")) {
    response = {200, entry->value, "application/octet-stream"};
  } else if (entry) {
    response = {.body = "[" + entry->Json() + "]"};
  }
  call.Reply(WithIndex(std::move(response), call.feed().applied));
}

// npm's Lock takes no notice of a key that is gone, but gives up on one without its session.
void ShowAnew(const Call& call, const std::string& key, bool is_after_break) {
  LookAtKey(call, key, [call, is_after_break](const KeyLook& look) {
    ShowEntry(call, is_after_break ? look.entry.value_or(look.Remains()) : look.entry);
  });
}

// A break of one lock ends the session for all of them, but is an event only of that one.
void ShowWhenLost(const Call& call, const std::string& key) {
  call.exchange().After(kLookEvery, [call, key] {
    const std::optional<leasing::Sight> sight = call.Glance(key);
    if (!sight || !sight->IsOf(Door::kConsul) || !sight->IsLost()) return ShowWhenLost(call, key);
    ShowAnew(call, key, sight->is_broken);
  });
}

// Some clients wait from the key's ModifyIndex, of which the events may be long forgotten.
// Whichever of the three waits ends first answers, and that ends the others.
void ReadOneKey(const Call& call, const std::string& key, const Blocking& blocking) {
  LookAtKey(call, key, [call, key, blocking](const KeyLook& look) {
    if (!blocking.WaitsAt(look.sight.index)) return ShowEntry(call, look.entry);
    const bool is_unchanged = look.entry && look.stored && !look.IsLost() &&
                              look.stored->version == blocking.index &&
                              look.entry->modify_index == blocking.index;
    WhenChanged(
        call, {key, false, EndOf(blocking.index), kWatchWaitMax, 1},
        [call, key](Change change) { ShowAnew(call, key, change == Change::kBroken); },
        is_unchanged ? std::optional(EndOf(look.sight.index)) : std::nullopt);
    ShowWhenLost(call, key);
    call.exchange().After(blocking.wait, [call, key] { ShowAnew(call, key, false); });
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
  const auto listing = std::make_shared<PrefixListing>(PrefixListing{call.feed().applied});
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
  if (call.CostOf(KeySpan::OfPrefix(prefix)) <= leasing::kShortListingBytes)
    return ShowPrefixNow(call, prefix);
  call.exchange().WhenRoomForLongAnswer([call, prefix] { ShowPrefixNow(call, prefix); });
}

void ReadPrefix(const Call& call, const std::string& prefix, const Blocking& blocking) {
  call.CatchUp([call, prefix, blocking] {
    if (!call.feed().has_keys) return call.RefuseBeforeUpgrade();
    if (!blocking.WaitsAt(call.feed().applied)) return ShowPrefix(call, prefix);
    const auto show = [call, prefix] { call.CatchUp([=] { ShowPrefix(call, prefix); }); };
    WhenChanged(call, {prefix, true, EndOf(blocking.index), kWatchWaitMax, 1},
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
