#include "lockservice/lockctl/inspect/events.h"

namespace lockservice {
namespace {

// What the event's `data` is; null if it has none.
const char* MeaningOfData(const Event& event) {
  const Change change = event.change;
  if (change == Change::kGranted) return "note";
  if (change == Change::kBroken || (EndsHold(change) && !event.data.empty())) return "reason";
  if (change == Change::kLeft) return "durable_owner";
  return change == Change::kPut ? "value" : nullptr;
}

}  // namespace

Answer<PastEvents> AskForPast(Cluster& cluster, ReadEvents read, std::uint64_t count,
                              const std::function<bool(const Event&)>& is_wanted) {
  PastEvents past;
  for (;;) {
    const auto page = Ask<EventPage>(cluster, read);
    if (!page.view) return {.exit_code = page.exit_code};
    past.is_cut |= page.view->compacted;
    for (const Event& event : page.view->events)
      if (is_wanted(event)) past.events.push_back(event);
    while (past.events.size() > count) past.events.pop_front();
    if (!page.view->more) return {std::move(past), page.log_time};
    read.after = page.view->through;
  }
}

std::string PositionText(EventPosition position) {
  const std::string index = std::to_string(position.index.value());
  return position == EndOf(position.index) ? index : index + '.' + std::to_string(position.number);
}

Reader PositionInto(std::optional<EventPosition>& position) {
  return [&position](const std::string& word) {
    const std::size_t dot = word.find('.');
    const auto index = ParseNumber(word.substr(0, dot));
    const auto number =
        ParseNumber(dot == std::string::npos ? "0" : word.substr(dot + 1), UINT32_MAX);
    if (!index.has_value() || !number.has_value())
      return BadWord(
          '"' + word +
          "\" is no position; say that of an event, such as 48.0, or a version, such as 48");
    position = EndOf(paxos::CommandIndex(*index));
    if (dot != std::string::npos) position->number = static_cast<std::uint32_t>(*number);
    return paxos::Status::Ok();
  };
}

std::string EventDetails(const Event& event) {
  std::string text = "session " + ShortText(event.session);
  if (!IsOfValue(event.change))
    text += ", token " + ShortText(event.token) + ", " + ModeWord(event.mode);
  if (EndsHold(event.change)) text += ", after " + HumanDuration(event.held);
  const char* const meaning = MeaningOfData(event);
  if (meaning != nullptr && !event.data.empty())
    text += std::string(", ") + meaning + ": " + Printable(event.data);
  return text;
}

boost::json::object EventToJson(const Event& event) {
  boost::json::object object;
  object["position"] = PositionText(event.position);
  object["change"] = Name(event.change);
  AddText(object, "name", event.name);
  AddId(object, "session", event.session.value());
  if (event.change == Change::kPut) AddId(object, "version", event.position.index.value());
  if (const char* meaning = MeaningOfData(event)) AddText(object, meaning, event.data);
  if (IsOfValue(event.change)) return object;
  AddId(object, "token", event.token.value());
  object["mode"] = ModeWord(event.mode);
  object["held_ms"] = event.held.count();
  return object;
}

}  // namespace lockservice
