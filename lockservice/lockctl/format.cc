#include "lockservice/lockctl/format.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cstdio>

namespace lockservice {

namespace json = boost::json;
using paxos::Duration;
using std::chrono::milliseconds;

namespace {

std::string TwoDigits(std::int64_t number) {
  return (number < 10 ? "0" : "") + std::to_string(number);
}

}  // namespace

std::string HumanDuration(Duration duration) {
  const auto ms = std::chrono::duration_cast<milliseconds>(duration).count();
  const std::int64_t seconds = ms / 1000;
  if (seconds < 1) return std::to_string(std::max<std::int64_t>(ms, 0)) + "ms";
  const std::int64_t tenths = ms / 100 % 10;
  if (seconds < 10 && tenths > 0)
    return std::to_string(seconds) + '.' + std::to_string(tenths) + 's';
  if (seconds < 60) return std::to_string(seconds) + "s";
  if (seconds < 3600) return std::to_string(seconds / 60) + "m" + TwoDigits(seconds % 60) + "s";
  if (seconds < 86400)
    return std::to_string(seconds / 3600) + "h" + TwoDigits(seconds / 60 % 60) + "m";
  return std::to_string(seconds / 86400) + "d" + TwoDigits(seconds / 3600 % 24) + "h";
}

// The steps are the last units that HumanDuration shows.
std::string HumanBound(Duration duration) {
  using namespace std::chrono_literals;
  Duration step = 1h;
  if (duration < 24h) step = 1min;
  if (duration < 1h) step = 1s;
  if (duration < 10s) step = 100ms;
  if (duration < 1s) step = 1ms;
  return HumanDuration((duration + step - 1ns) / step * step);
}

const char* ModeWord(Mode mode) {
  if (mode == Mode::kExclusive) return "exclusive";
  return mode == Mode::kShared ? "shared" : Name(mode);
}

std::string PlacesText(const std::vector<std::uint32_t>& places) {
  std::string text;
  for (const std::uint32_t place : places)
    text += (text.empty() ? "" : ",") + std::to_string(place);
  return text;
}

std::int64_t WholeMs(Duration duration) {
  return std::max<std::int64_t>(std::chrono::duration_cast<milliseconds>(duration).count(), 0);
}

json::value HolderToJson(const std::optional<Holder>& holder, paxos::LogTime now) {
  if (!holder) return nullptr;
  json::object object;
  AddId(object, "session", holder->session.value());
  AddId(object, "owner", holder->owner.value());
  AddId(object, "token", holder->token.value());
  object["count"] = holder->count;
  object["held_ms"] = WholeMs(now - holder->since);
  AddText(object, "note", holder->note);
  return object;
}

json::object ToJson(const LockView& lock, paxos::LogTime now) {
  json::object object;
  AddText(object, "name", lock.name);
  object["holder"] = HolderToJson(lock.holder, now);
  object["waiting"] = lock.waiting;
  return object;
}

json::object ValueToJson(const ValueView& value) {
  json::object object;
  AddText(object, "name", value.name);
  AddText(object, "value", value.bytes);
  AddId(object, "version", value.version.value());
  AddId(object, "session", value.session.value());
  return object;
}

int PrintOutcome(const Settings& settings, const json::object& object, const std::string& line) {
  if (settings.format == OutputFormat::kJson)
    PrintJson(object);
  else
    std::printf("%s\n", line.c_str());
  return 0;
}

}  // namespace lockservice
