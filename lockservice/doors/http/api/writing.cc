// The calls that write values. Each is one transaction (S29).
#include <array>
#include <map>
#include <utility>

#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/api/views.h"

namespace lockservice::doors::http {
namespace {

// ---- what is asked --------------------------------------------------------------------------

enum class WriteKind : std::uint8_t { kPut, kDelete, kAdd };
constexpr std::array<std::string_view, 3> kWriteWords{"put", "delete", "add"};

// The gateway checks the name too, but cannot say of which part it is.
std::string GivenValidName(Parameters& given) {
  std::string name = given.LockName();
  if (!IsName(name)) given.Refuse("name: has 1 to 512 bytes");
  return name;
}

ValueWrite GivenWrite(Parameters& given, WriteKind kind) {
  std::string name = GivenValidName(given);
  std::optional<std::string> value = given.Bytes("value");
  const std::optional<std::string> amount = given.Text("amount");
  if (value && kind != WriteKind::kPut) given.Refuse("value: is only for put");
  if (amount && kind != WriteKind::kAdd) given.Refuse("amount: is only for add");
  if (kind == WriteKind::kDelete) return DeleteValue{std::move(name)};
  if (kind == WriteKind::kAdd) {
    const std::optional<std::int64_t> number = NumberInValue(amount.value_or("1"));
    if (!number) given.Refuse("amount: is a whole number of 64 bits, such as 5 or -5");
    return AddToValue{std::move(name), number.value_or(0)};
  }
  if (!value) given.Refuse("value: is required, and may be empty");
  if (value && value->size() > kValueBytesMax) given.Refuse("value: has at most 65536 bytes");
  return PutValue{std::move(name), std::move(value).value_or("")};
}

// Of a single write. The token comes first, since a lost lock matters more than a newer version.
std::vector<Condition> GivenConditions(Parameters& given, const std::string& name) {
  const std::optional<std::uint64_t> token = given.Number("token", 1, UINT64_MAX);
  const std::optional<std::string> lock = given.Bytes("lock");
  const std::optional<std::uint64_t> version = given.Number("if_version", 0, UINT64_MAX);
  for (const char* condition : {"token", "if_version"}) given.RefuseIfBlank(condition);
  if (lock && !token) given.Refuse("lock: needs token");
  if (lock && !IsName(*lock)) given.Refuse("lock: has 1 to 512 bytes");
  std::vector<Condition> checks;
  if (token) checks.emplace_back(HeldWith{lock.value_or(name), Token{*token}});
  if (version) checks.emplace_back(VersionIs{name, Version{*version}});
  return checks;
}

Condition GivenCheck(Parameters& given) {
  std::string name = GivenValidName(given);
  const std::optional<std::uint64_t> version = given.Number("version", 0, UINT64_MAX);
  const std::optional<std::uint64_t> token = given.Number("token", 1, UINT64_MAX);
  if (version.has_value() == token.has_value()) given.Refuse("give either version or token");
  if (token) return HeldWith{std::move(name), Token{*token}};
  return VersionIs{std::move(name), Version{version.value_or(0)}};
}

// All that a denial says of the part that has failed: its kind and its name.
enum class PartKind : std::uint8_t { kVersion, kToken, kWrite };
using PartKey = std::pair<PartKind, std::string>;
// Such as "checks[2]".
using PartPlaces = std::map<PartKey, std::string>;

PartKey KeyOfPart(const Condition& check) {
  if (const auto* held = std::get_if<HeldWith>(&check)) return {PartKind::kToken, held->name};
  return {PartKind::kVersion, std::get<VersionIs>(check).name};
}

PartKey KeyOfPart(const Denied& denied) {
  if (denied.why == Denial::kVersionDiffers) return {PartKind::kVersion, denied.name};
  return {denied.why == Denial::kNotHolder ? PartKind::kToken : PartKind::kWrite, denied.name};
}

// Two parts with one key are a mistake, since a denial could not tell them apart.
PartPlaces PlacesOfParts(Parameters& given, const Transact& transact) {
  PartPlaces places;
  const auto add = [&](PartKey key, const std::string& place) {
    const auto [first, is_new] = places.try_emplace(std::move(key), place);
    if (!is_new) given.Refuse(place + ": repeats the name of " + first->second);
  };
  for (std::size_t i = 0; i < transact.checks.size(); ++i)
    add(KeyOfPart(transact.checks[i]), PlaceInList("checks", i));
  for (std::size_t i = 0; i < transact.writes.size(); ++i)
    add({PartKind::kWrite, NameOf(transact.writes[i])}, PlaceInList("writes", i));
  return places;
}

// ---- what is answered -----------------------------------------------------------------------

std::pair<std::string_view, std::string_view> ExplainNoWrite(const Denied& denied) {
  switch (denied.why) {
    case Denial::kVersionDiffers:
      return {"version_differs", denied.version == Version{}
                                     ? "there is no such value"
                                     : "the value has another version; read it again"};
    case Denial::kNotHolder:
      return {"lost", "this token does not hold this lock"};
    case Denial::kNotANumber:
      return {"not_a_number", "the value is no whole number, or the sum does not fit 64 bits"};
    default:
      return {"write_locked",
              "the lock of this name is held, and a write needs its token; or the key is tied to a "
              "lock, and only its own door changes it"};
  }
}

HttpResponse NotWrittenResponse(const Exchange& exchange, const OperationReply& reply,
                                const PartPlaces& places) {
  const auto* denied = std::get_if<Denied>(&reply);
  if (denied == nullptr)
    return ErrorResponse(503, "unavailable", "the cluster takes no writes yet; try later");
  if (denied->why == Denial::kFull)
    return ErrorResponse(503, "overloaded", "there is no room for more values; delete some");
  const auto [code, message] = ExplainNoWrite(*denied);
  JsonObject json;
  json.Text("error", code).Text("message", message).Bytes("name", denied->name);
  if (const auto place = places.find(KeyOfPart(*denied)); place != places.end())
    json.Text("part", place->second);
  if (denied->why == Denial::kVersionDiffers) json.Number("version", denied->version.value());
  AddHolderInTheWay(json, exchange, *denied);
  return {denied->why == Denial::kNotHolder ? 410 : 409, json.Line()};
}

void WriteOneValue(Exchange& exchange, Parameters& given, WriteKind kind) {
  Transact transact;
  const std::string name = NameOf(transact.writes.emplace_back(GivenWrite(given, kind)));
  transact.checks = GivenConditions(given, name);
  if (RefuseMistake(exchange, given)) return;
  const auto answer = [&exchange, name, kind](const OperationReply& reply) {
    const auto* committed = std::get_if<Committed>(&reply);
    if (committed == nullptr) return NotWrittenResponse(exchange, reply, {});
    JsonObject json;
    json.Bytes("name", name);
    json.Number("version", kind == WriteKind::kDelete ? 0 : committed->version.value());
    if (kind == WriteKind::kAdd) json.Json("sum", std::to_string(committed->sums.at(0)));
    return HttpResponse{200, json.Line()};
  };
  CallThen(exchange, std::move(transact), std::nullopt, answer);
}

}  // namespace

void ServePut(Exchange& exchange, Parameters& given) {
  WriteOneValue(exchange, given, WriteKind::kPut);
}

void ServeDelete(Exchange& exchange, Parameters& given) {
  WriteOneValue(exchange, given, WriteKind::kDelete);
}

void ServeAdd(Exchange& exchange, Parameters& given) {
  WriteOneValue(exchange, given, WriteKind::kAdd);
}

void ServeTransact(Exchange& exchange, Parameters& given) {
  constexpr std::array<std::string_view, 4> kOfCheck{"name", "name_hex", "version", "token"};
  constexpr std::array<std::string_view, 6> kOfWrite{"op",    "name",      "name_hex",
                                                     "value", "value_hex", "amount"};
  Transact transact;
  given.RefuseIfBlank("checks");
  given.ForEachObject("checks", kOfCheck, [&transact](Parameters& check) {
    transact.checks.push_back(GivenCheck(check));
  });
  given.ForEachObject("writes", kOfWrite, [&transact](Parameters& write) {
    const std::optional<std::size_t> kind = write.Choice("op", kWriteWords);
    if (!kind) return write.Refuse("op: is required; it is put, delete or add");
    transact.writes.push_back(GivenWrite(write, static_cast<WriteKind>(*kind)));
  });
  if (transact.checks.empty() && transact.writes.empty())
    given.Refuse("give checks, writes or both");
  PartPlaces places = PlacesOfParts(given, transact);
  if (RefuseMistake(exchange, given)) return;
  const auto answer = [&exchange, parts = std::move(places)](const OperationReply& reply) {
    const auto* committed = std::get_if<Committed>(&reply);
    if (committed == nullptr) return NotWrittenResponse(exchange, reply, parts);
    std::vector<std::string> sums;
    for (const std::int64_t sum : committed->sums) sums.push_back(std::to_string(sum));
    JsonObject json;
    return HttpResponse{
        200, json.Number("version", committed->version.value()).List("sums", sums).Line()};
  };
  CallThen(exchange, std::move(transact), std::nullopt, answer);
}

}  // namespace lockservice::doors::http
