// The calls that read values and keys. A value is a key of the flat space, as lockctl shows it.
#include <algorithm>
#include <array>

#include "lockservice/access/demands.h"
#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/api/reading.h"
#include "lockservice/doors/http/api/views.h"

namespace lockservice::doors::http {
namespace {

// In the order of KeySpace and of KeyKind.
constexpr std::array<std::string_view, 2> kSpaceWords{"flat", "tree"};
constexpr std::array<std::string_view, 5> kKindWords{"plain", "outlives_lease", "container",
                                                     "placeholder", "saved_note"};

ListValues GivenListing(Parameters& given) {
  return {given.Bytes("prefix").value_or(""), given.Bytes("after").value_or(""),
          static_cast<std::uint32_t>(given.Limit())};
}

// Calls `then` with a Reading, in a slice of its own.
template <class Then>
void BeginListing(Exchange& exchange, const ListValues& list, Freshness freshness, Then then) {
  auto& reading = exchange.Keep<Reading>(exchange, ListValues{list.prefix, list.after, 1});
  reading.Begin(freshness, [&exchange, &reading, then] {
    exchange.Yield(Work::kLong, [&reading, then] { then(reading); });
  });
}

// Of what a listing has found.
template <class Entry>
struct FoundEntries {
  const std::vector<Entry>& entries;
  bool more;
};

template <class Entry, class ToFields>
HttpResponse ListingResponse(std::string_view key, FoundEntries<Entry> found,
                             const Reading& reading, ToFields fields_of) {
  std::vector<std::string> page;
  for (std::size_t bytes = 0; page.size() < found.entries.size() && bytes < kPageBytesMax;)
    bytes += page.emplace_back(fields_of(found.entries[page.size()]).Close()).size();
  const bool has_more = found.more || page.size() < found.entries.size();
  JsonObject json;
  json.List(key, page).Flag("more", has_more);
  if (has_more) json.Bytes("next", found.entries.at(page.size() - 1).name);
  return {200, json.Json("read", reading.Json()).Line()};
}

JsonObject ValueFields(const ValueView& value) {
  JsonObject json;
  json.Bytes("name", value.name).Bytes("value", value.bytes);
  json.Number("version", value.version.value());
  if (value.session != paxos::SessionId{}) json.Number("session", value.session.value());
  return json;
}

// A recipe's waiter has its token before its turn comes (S34).
bool ClaimWaits(const Exchange& exchange, const std::string& lock, Token token) {
  const paxos::Result<StaleResult> read = exchange.Peek(Check{lock, token});
  return read.has_value() && std::get<TokenStanding>(read->reply) != TokenStanding::kValid;
}

JsonObject KeyFields(const Exchange& exchange, const KeyRecord& key, const Rights& rights) {
  JsonObject json;
  json.Bytes("name", key.name).Text("kind", kKindWords.at(static_cast<std::size_t>(key.kind)));
  AddCutBytes(json, "value", key.bytes, kListedBytesMax);
  json.Number("version", key.version.value());
  json.Number("created_revision", key.created.value());
  json.Number("modified_revision", key.modified.value());
  if (key.lease != paxos::SessionId{}) json.Number("session", key.lease.value());
  if (key.space == KeySpace::kTree) json.Number("children", key.tree.children);
  // The lock may have a name that the caller cannot read.
  if (!key.tie || !IsMet({Right::kRead, Reach::kRoot, key.tie->lock}, rights)) return json;
  json.Bytes("lock", key.tie->lock).Text("mode", WordFor(key.tie->mode));
  if (!key.HasClaim()) return json;
  json.Number("token", key.token.value());
  if (IsOfRecipe(key.tie->mode) && (key.Waits() || ClaimWaits(exchange, key.tie->lock, key.token)))
    json.Flag("waits", true);
  return json;
}

// A span of the tree has the depth of its first name.
void CheckTreeListing(Parameters& given, const ListValues& list) {
  if (!list.prefix.starts_with('/')) given.Refuse("prefix: begins with / in the tree");
  if (list.after.starts_with(list.prefix) &&
      list.after.find('/', list.prefix.size()) != std::string::npos)
    given.Refuse("after: lies deeper in the tree than the keys of this prefix");
}

KeySpan SpanOfListing(const ListValues& list) {
  KeySpan span = KeySpan::OfPrefix(list.prefix);
  if (list.after < list.prefix) return span;
  if (!list.after.starts_with(list.prefix)) return {list.prefix, list.prefix};  // it has no keys
  span.first = list.after + '\0';
  return span;
}

void AnswerKeys(Exchange& exchange, Reading& reading, KeySpace space, const ListValues& list) {
  ReadKeys read{.space = space,
                .list = {.span = SpanOfListing(list), .limit = list.limit},
                .weight_max = kPageBytesMax};
  // PeekKeys walks through the whole span, whatever the limit is. So a flat span ends with the
  // page.
  bool is_shortened = false;
  if (space == KeySpace::kFlat) {
    const std::optional<ValueViews> values = reading.Look<ValueViews>(list);
    if (!values) return;
    is_shortened = values->more;
    if (is_shortened) read.list.span.end = values->values.back().name + '\0';
  }
  Gateway& gateway = exchange.context().gateway;
  const paxos::Result<KeyPage> page = gateway.PeekKeys(exchange.caller(), read);
  if (!page.has_value()) return Fail(exchange, page.error());
  const Rights rights = gateway.RightsOf(exchange.caller());
  exchange.Reply(ListingResponse<KeyRecord>(
      "keys", {page->keys, page->more || is_shortened}, reading,
      [&](const KeyRecord& key) { return KeyFields(exchange, key, rights); }));
}

}  // namespace

void ServeValue(Exchange& exchange, Parameters& given) {
  const GetValue get{given.LockName()};
  const Freshness freshness = GivenFreshness(given);
  if (RefuseMistake(exchange, given)) return;
  auto& reading = exchange.Keep<Reading>(exchange, get);
  reading.Begin(freshness, [&exchange, &reading, get] {
    const std::optional<ValueView> value = reading.Look<ValueView>(get);
    if (!value) return;
    if (value->version != Version{})
      return exchange.Reply({200, ValueFields(*value).Json("read", reading.Json()).Line()});
    JsonObject json;
    json.Text("error", "no_value").Text("message", "there is no such value");
    exchange.Reply({404, json.Json("read", reading.Json()).Line()});
  });
}

void ServeValues(Exchange& exchange, Parameters& given) {
  const ListValues list = GivenListing(given);
  const Freshness freshness = GivenFreshness(given);
  if (RefuseMistake(exchange, given)) return;
  BeginListing(exchange, list, freshness, [&exchange, list](Reading& reading) {
    const std::optional<ValueViews> page = reading.Look<ValueViews>(list);
    if (!page) return;
    exchange.Reply(
        ListingResponse<ValueView>("values", {page->values, page->more}, reading, ValueFields));
  });
}

void ServeKeys(Exchange& exchange, Parameters& given) {
  const auto space = static_cast<KeySpace>(given.Choice("space", kSpaceWords).value_or(0));
  ListValues list = GivenListing(given);
  if (space == KeySpace::kTree) {
    if (list.prefix.empty()) list.prefix = "/";
    CheckTreeListing(given, list);
  }
  const Freshness freshness = GivenFreshness(given);
  if (RefuseMistake(exchange, given)) return;
  BeginListing(exchange, list, freshness, [&exchange, space, list](Reading& reading) {
    AnswerKeys(exchange, reading, space, list);
  });
}

}  // namespace lockservice::doors::http
