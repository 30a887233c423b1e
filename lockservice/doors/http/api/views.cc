#include "lockservice/doors/http/api/views.h"

#include <algorithm>

#include "lockservice/arguments.h"
#include "lockservice/objects/force.h"

namespace lockservice::doors::http {
namespace {

// None: the caller may not know.
std::optional<LeaseView> PeekLease(const Exchange& exchange, const DescribeLease& query) {
  paxos::Result<StaleResult> read = exchange.Peek(query);
  if (!read.has_value()) return std::nullopt;
  return std::get<LeaseView>(std::move(read->reply));
}

std::optional<LeaseView> LeaseIfOldest(const Exchange& exchange, const std::string& name,
                                       const Holder& holder) {
  std::optional<LeaseView> view = PeekLease(exchange, {name});
  return view && view->holder && view->holder->session == holder.session ? view : std::nullopt;
}

// What holds or waits without a lease is a native session.
void AddTenant(JsonObject& json, const std::optional<LeaseView>& view) {
  if (!view) return;
  const Tenant tenant = view->lease ? view->lease->tenant : Tenant{};
  json.Text("door", Name(tenant.door));
  if (!tenant.user.empty()) json.Text("user", tenant.user);
}

void AddLeaseTimes(JsonObject& json, const std::optional<LeaseView>& view, paxos::LogTime now) {
  if (!view || !view->lease || !view->lease->deadline) return;
  json.Seconds("ttl_seconds", view->lease->ttl);
  json.Seconds("expires_in_seconds", TimeBetween(now, *view->lease->deadline));
}

void AddSessionTime(JsonObject& json, const Exchange& exchange, paxos::SessionId session,
                    paxos::LogTime now) {
  if (const auto deadline = exchange.context().overview.DeadlineOf(session))
    json.Seconds("expires_in_seconds", TimeBetween(now, *deadline));
}

JsonObject HolderFields(const Holder& holder, const std::optional<LeaseView>& view,
                        paxos::LogTime now) {
  JsonObject json;
  json.Number("token", holder.token.value()).Number("session", holder.session.value());
  AddTenant(json, view);
  json.Seconds("age_seconds", TimeBetween(holder.since, now));
  AddLeaseTimes(json, view, now);
  return json;
}

// A durable hold does not end with its session.
JsonObject HolderFieldsIn(HoldState state, const Exchange& exchange, const std::string& name,
                          const Holder& holder, paxos::LogTime now) {
  if (state == HoldState::kLingering || state == HoldState::kLeft)
    return HolderFields(holder, std::nullopt, now);
  std::optional<LeaseView> view = LeaseIfOldest(exchange, name, holder);
  if (!view) view = PeekLease(exchange, {.lease = holder.session});
  JsonObject json = HolderFields(holder, view, now);
  const bool is_native = view && !view->lease;
  if (is_native && state != HoldState::kConfirmed)
    AddSessionTime(json, exchange, holder.session, now);
  return json;
}

}  // namespace

paxos::Duration TimeBetween(paxos::LogTime since, paxos::LogTime now) {
  return std::max(now - since, paxos::Duration{});
}

void AddOrigin(JsonObject& json, const Origin& origin) {
  if (origin.empty()) return;
  JsonObject fields;
  const auto add = [&fields](std::string_view key, const std::string& text) {
    if (!text.empty()) fields.Text(key, text);
  };
  add("address", origin.address);
  add("user", origin.user);
  add("name", origin.name);
  add("program", origin.program);
  add("host", origin.host);
  if (origin.pid != 0) fields.Number("pid", origin.pid);
  json.Json("origin", fields.Close());
}

void AddTerms(JsonObject& json, const Terms& terms) {
  if (terms.lock_delay.count() > 0) json.Seconds("lock_delay_seconds", terms.lock_delay);
  if (terms.min_hold.count() > 0) json.Seconds("min_hold_seconds", terms.min_hold);
  if (terms.max_hold.count() > 0) json.Seconds("max_hold_seconds", terms.max_hold);
}

// It does not cut a character in two, which would make text look like binary data.
void AddCutBytes(JsonObject& json, std::string_view key, std::string_view bytes, std::size_t most) {
  if (bytes.size() <= most) {
    json.Bytes(key, bytes);
    return;
  }
  for (int i = 0; i < 3 && (static_cast<unsigned char>(bytes[most]) & 0xc0U) == 0x80; ++i) --most;
  json.Bytes(key, bytes.substr(0, most)).Flag(std::string(key) + "_is_cut", true);
}

void AddSessionFields(JsonObject& json, const Exchange& exchange, paxos::SessionId session,
                      paxos::LogTime now) {
  const std::optional<LeaseView> view = PeekLease(exchange, {.lease = session});
  AddTenant(json, view);
  AddLeaseTimes(json, view, now);
  if (view && !view->lease) AddSessionTime(json, exchange, session, now);
}

std::string HolderJson(const Exchange& exchange, const std::string& name, const Holder& holder,
                       const Origin& origin, HoldState state, paxos::LogTime now) {
  JsonObject json = HolderFieldsIn(state, exchange, name, holder, now);
  AddOrigin(json, origin);
  AddCutBytes(json, "note", holder.note, kListedBytesMax);
  return json.Close();
}

std::string OldestHolderJson(const Exchange& exchange, const std::string& name,
                             const Holder& holder, paxos::LogTime now, std::size_t note_bytes_max) {
  JsonObject json = HolderFields(holder, LeaseIfOldest(exchange, name, holder), now);
  AddCutBytes(json, "note", holder.note, note_bytes_max);
  return json.Close();
}

std::string HoldJson(const Exchange& exchange, const std::string& name, const HoldView& hold,
                     paxos::LogTime now) {
  JsonObject json = HolderFieldsIn(hold.state, exchange, name, hold.holder, now);
  AddOrigin(json, hold.origin);
  if (hold.state == HoldState::kLingering)
    json.Seconds("expires_in_seconds", TimeBetween(now, hold.until));
  json.Text("mode", WordFor(hold.mode)).Text("state", Name(hold.state));
  json.Number("count", hold.holder.count).Bytes("note", hold.holder.note);
  std::vector<std::string> places;
  for (const std::uint32_t place : hold.places) places.push_back(std::to_string(place));
  if (!places.empty()) json.List("places", places);
  if (!hold.terms.durable_owner.empty()) json.Bytes("durable_owner", hold.terms.durable_owner);
  AddTerms(json, hold.terms);
  return json.Close();
}

std::string WaiterJson(const Exchange& exchange, const WaitView& wait, paxos::LogTime now) {
  JsonObject json;
  json.Number("session", wait.session.value());
  AddTenant(json, PeekLease(exchange, {.lease = wait.session}));
  AddOrigin(json, wait.origin);
  json.Text("mode", WordFor(wait.mode));
  if (wait.mode == Mode::kPermits) json.Number("permits", wait.permits);
  json.Flag("upgrades", wait.upgrades).Seconds("age_seconds", TimeBetween(wait.since, now));
  AddCutBytes(json, "note", wait.note, kBusyNoteBytesMax);
  return json.Close();
}

// An ancestor of a tree's name may be one that the caller cannot read.
void AddHolderInTheWay(JsonObject& json, const Exchange& exchange, const Denied& denied) {
  const paxos::Result<StaleResult> own = exchange.Peek(GetLock{denied.name});
  if (!denied.holder || !own.has_value()) return;
  json.Json("holder", OldestHolderJson(exchange, denied.name, *denied.holder, own->log_time,
                                       kListedBytesMax));
}

// ---- events ---------------------------------------------------------------------------------

std::string EventJson(const Exchange& exchange, const Event& event, paxos::LogTime now) {
  lockservice::detail::SignedReason said{event.data};
  if (event.change == Change::kBroken) said = lockservice::detail::SplitReason(event.data);
  JsonObject json;
  json.Text("id", EventId(event.position))
      .Bytes("name", event.name)
      .Text("change", Name(event.change))
      .Number("token", event.token.value())
      .Text("mode", WordFor(event.mode))
      .Number("session", event.session.value())
      .Seconds("age_seconds", TimeBetween(event.time, now))
      .Seconds("held_seconds", event.held)
      .Bytes("detail", said.reason);
  if (!said.breaker.empty()) json.Text("by", said.breaker);
  if (event.change == Change::kGranted)
    AddOrigin(json, exchange.context().gateway.RecallOrigin(event.session));
  return json.Close();
}

std::string EventId(EventPosition position) {
  const std::string index = std::to_string(position.index.value());
  return position == EndOf(position.index) ? index : index + "-" + std::to_string(position.number);
}

EventPosition ReadEventId(Parameters& given, std::string_view what, std::string_view id) {
  const std::size_t dash = id.find('-');
  const paxos::Result<std::uint64_t> index = ParseNumber(id.substr(0, dash));
  const paxos::Result<std::uint64_t> number =
      dash == std::string_view::npos ? paxos::Result<std::uint64_t>(std::uint64_t{UINT32_MAX})
                                     : ParseNumber(id.substr(dash + 1), UINT32_MAX);
  if (index.has_value() && number.has_value())
    return {paxos::CommandIndex{*index}, static_cast<std::uint32_t>(*number)};
  given.Refuse(std::string(what) +
               ": is the id of an event, such as 812-0, or the index of a read");
  return {};
}

ReadEvents SelectedEvents(Parameters& given) {
  const std::optional<std::string> name = given.Bytes("name");
  const std::optional<std::string> prefix = given.Bytes("prefix");
  if (name && name->empty()) given.Refuse("name: is empty; leave it out to get all names");
  if (name && prefix) given.Refuse("name: give it or prefix, but not both");
  return {.name = name.value_or(prefix.value_or("")), .is_prefix = !name};
}

Query ProbeFor(const ReadEvents& events) {
  if (events.is_prefix) return ListModes{events.name, "", 1, true};
  return DescribeLease{events.name};
}

}  // namespace lockservice::doors::http
