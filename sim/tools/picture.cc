#include "sim/tools/picture.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <regex>

#include "sim/world/cluster.h"

namespace paxos::sim {

Time Picture::now() const { return cluster_->now(); }

void Picture::OnBegin(const Cluster& cluster) {
  cluster_ = &cluster;
  for (std::uint64_t node = 1; node <= cluster.swarm().nodes; ++node) lanes_[node] = true;
}

// ---- marks on the lanes ---------------------------------------------------------------------

void Picture::Open(Lane lane, const std::string& kind, const std::string& name, std::string text) {
  Close(lane, kind, name);
  lanes_[lane] = true;
  open_[lane][kind + " " + name] = spans_.size();
  spans_.push_back(Span{lane, kind, now(), std::nullopt, std::move(text)});
}

void Picture::Close(Lane lane, const std::string& kind, const std::string& name) {
  Spans& open = open_[lane];
  const auto found = open.find(kind + " " + name);
  if (found == open.end()) return;
  spans_[found->second].to = now();
  open.erase(found);
}

void Picture::CloseAll(Lane lane) {
  for (const auto& [name, place] : std::exchange(open_[lane], {})) spans_[place].to = now();
}

void Picture::Add(Lane lane, std::string kind, std::uint64_t slot, std::string text) {
  lanes_[lane] = true;
  points_.push_back(Point{now(), lane, std::move(kind), slot, std::move(text)});
}

// ---- events ---------------------------------------------------------------------------------

void Picture::LookAtCuts() {
  for (std::uint64_t to = 1; to <= cluster_->size(); ++to) {
    std::string unheard;
    for (std::uint64_t from = 1; from <= cluster_->size(); ++from) {
      if (cluster_->network().IsCut(NodeId{from}, NodeId{to}))
        unheard += " n" + std::to_string(from);
    }
    if (std::exchange(unheard_[NodeId{to}], unheard) == unheard) continue;
    Close(to, "cut", "");
    if (!unheard.empty()) Open(to, "cut", "", "does not hear" + unheard);
  }
}

void Picture::LookAtClock() {
  if (!changed_clock_) return;
  const auto [node, when, local, point] = *std::exchange(changed_clock_, std::nullopt);
  const Duration jump = cluster_->host(node).clock().Read(now()) - local - (now() - when);
  if (jump > milliseconds{1}) points_[point].text += ", after a jump of " + ToText(jump);
}

void Picture::OnEvent(const EventView& event) {
  const Lane lane = event.node.value();
  LookAtCuts();
  LookAtClock();
  switch (event.kind) {
    case EventKind::kDeliver:
      Arrive(Encode(*event.As<Envelope>()));
      return;
    case EventKind::kPause:
      return Open(lane, "pause", "", "stands still");
    case EventKind::kResume:
      return Close(lane, "pause", "");
    case EventKind::kFault: {
      const Fault& fault = *event.As<Fault>();
      spans_.push_back(Span{0, "fault", now(), now() + fault.lasts, ShortText(fault.what)});
      return;
    }
    case EventKind::kClock: {
      if (const Text* text = event.As<Text>())
        return lane == 0 ? OnClient(text->bytes) : Add(lane, "clock", 0, "clock " + text->bytes);
      const auto rate = static_cast<std::int64_t>(event.As<Number>()->value);
      Add(lane, "clock", 0, "clock runs by " + std::to_string(rate) + " ppm fast");
      changed_clock_ = ChangedClock{
          event.node, now(), cluster_->host(event.node).clock().Read(now()), points_.size() - 1};
      return;
    }
    case EventKind::kHeal:
      return Add(0, "heal", 0, "faults are over");
    case EventKind::kClient:
      if (const Text* text = event.As<Text>()) OnClient(text->bytes);
      return;
    case EventKind::kMembers:
      return Add(lane, "members", 0, event.As<Text>()->bytes);
    case EventKind::kWake:
    case EventKind::kDurable:
    case EventKind::kSnapshot:
    case EventKind::kStart:
      return;
    case EventKind::kSocket:
      if (const Text* bytes = event.As<Text>(); bytes != nullptr && lane != 0)
        Arrive("request " + bytes->bytes);
      return;
    default:
      return Add(lane, ShortText(event.kind), 0, ShortText(event.kind));
  }
}

// "c3 starts", "c3 dies"; what else clients say of themselves begins alike.
void Picture::OnClient(const std::string& text) {
  if (text.empty() || text[0] != 'c') return;
  const std::size_t space = text.find(' ');
  const Lane lane = kClients + std::strtoull(text.c_str() + 1, nullptr, 10);
  if (lane == kClients || space == std::string::npos) return;
  const std::string what = text.substr(space + 1);
  if (what == "dies") CloseAll(lane);
  if (what == "starts") return Open(lane, "alive", "", "alive");
  Add(lane, "client", 0, text);
}

void Picture::OnStart(NodeId node, const DiskImage& image) {
  Close(node.value(), "down", "");
  Add(node.value(), "start", 0,
      "starts with prefix " + ToText(image.chosen_prefix()) + ", promised " +
          ToText(image.promised()));
}

void Picture::OnStop(NodeId node) {
  CloseAll(node.value());
  Open(node.value(), "down", "", "is down");
}

void Picture::OnLead(NodeId node, const Ballot& ballot) {
  Open(node.value(), "leads", "", "leads in " + ToText(ballot));
}

void Picture::OnStepDown(NodeId node) { Close(node.value(), "leads", ""); }

// ---- messages -------------------------------------------------------------------------------

void Picture::Send(const std::string& key, Arrow arrow) {
  lanes_[arrow.from] = true;
  if (arrow.to != 0 && arrow.to <= cluster_->size()) lanes_[arrow.to] = true;
  in_flight_[key].push_back(arrows_.size());
  arrows_.push_back(std::move(arrow));
}

// What comes once more was copied or replayed on its way.
Picture::Arrow* Picture::Arrive(const std::string& key) {
  const auto found = in_flight_.find(key);
  if (found == in_flight_.end()) return nullptr;
  std::deque<std::size_t>& places = found->second;
  while (places.size() > 1 && arrows_[places.front()].arrived) places.pop_front();
  const std::size_t place = places.front();
  if (arrows_[place].arrived) {
    arrows_.push_back(arrows_[place]);
    arrows_.back().text += " (once more)";
    arrows_.back().arrived = now();
    return &arrows_.back();
  }
  arrows_[place].arrived = now();
  return &arrows_[place];
}

void Picture::OnSend(const Envelope& envelope) {
  Send(Encode(envelope), Arrow{now(), envelope.from.value(), std::nullopt, envelope.to.value(),
                               NameOf(envelope.message), SlotOf(envelope.message),
                               TextOf(envelope.message, text_of_command_)});
}

// ---- disks and state machines ---------------------------------------------------------------

void Picture::OnWrite(NodeId node, const std::vector<Record>& batch, PersistSeq seq) {
  Open(node.value(), "sync", ToText(seq),
       "batch " + ToText(seq) + ": " + TextOf(batch, text_of_command_));
}

void Picture::OnStored(NodeId node, const std::vector<Record>& batch, PersistSeq seq) {
  Close(node.value(), "sync", ToText(seq));
  for (const Record& record : batch) {
    const std::uint64_t slot = SlotOf(record);
    if (slot != 0) Add(node.value(), "stored", slot, TextOf({record}, text_of_command_));
  }
}

void Picture::OnApply(NodeId node, const ApplyContext& context, const Applied& /*applied*/) {
  const GlobalLog& log = cluster_->invariants().log();
  if (context.index > log.last_index()) return;
  const GlobalLog::Numbered& command = log.Find(context.index);
  Add(node.value(), "apply", command.slot.value(),
      "applies index=" + ToText(context.index) + " slot=" + ToText(command.slot) + ": " +
          text_of_command_(command.command()));
}

// ---- the failure ----------------------------------------------------------------------------

// Its text names a node and what it is about: "node=3 slot=17 ...". Who disagrees is whoever else
// did something about the same thing last; if nothing else is known, the sender of the last message
// that arrived.
std::vector<Picture::Point> Picture::Witnesses(const SeedResult& result) const {
  if (result.tag.empty()) return {};
  const Time at{result.at};
  std::smatch match;
  Lane lane = 0;
  if (std::regex_search(result.what, match, std::regex("\\bnode=(\\d+)")))
    lane = std::stoull(match[1].str());
  std::vector<std::string> subjects;
  const std::regex subject("\\b(slot|index|token|session)=\\d+\\b");
  for (std::sregex_iterator it(result.what.begin(), result.what.end(), subject), end; it != end;
       ++it)
    subjects.push_back(it->str());
  const auto is_about = [&](const Point& point) {
    return point.lane != lane &&
           std::any_of(subjects.begin(), subjects.end(), [&](const std::string& each) {
             return (point.text + " ").find(each + " ") != std::string::npos;
           });
  };
  std::vector<Point> witnesses;
  const auto other = std::find_if(points_.rbegin(), points_.rend(), is_about);
  if (other != points_.rend()) {
    witnesses.push_back(*other);
  } else {
    const Arrow* last = nullptr;
    for (const Arrow& arrow : arrows_) {
      if (arrow.arrived && (last == nullptr || *arrow.arrived >= *last->arrived)) last = &arrow;
    }
    if (last != nullptr)
      witnesses.push_back(
          Point{last->sent, last->from, "sent", last->slot, last->type + " " + last->text});
    if (last != nullptr && lane == 0) lane = last->to;
  }
  witnesses.push_back(Point{at, lane, result.tag, 0, result.what});
  return witnesses;
}

// ---- JSON -----------------------------------------------------------------------------------

namespace {

// -1: none.
std::int64_t NanosecondsOf(const std::optional<Time>& time) {
  return time ? time->time_since_epoch().count() : -1;
}

// So that no text can end the script that holds it.
std::string WithoutTags(std::string_view json) {
  std::string safe;
  for (const char c : json) safe += c == '<' ? "\\u003c" : std::string_view(&c, 1);
  return safe;
}

}  // namespace

std::string Picture::ToJson(const std::string& title, const SeedResult& result) const {
  using Row = boost::json::array;
  const auto rows_of = [](const auto& points) {
    Row rows;
    for (const Point& each : points)
      rows.push_back(Row{NanosecondsOf(each.at), each.lane, each.kind, each.slot, each.text});
    return rows;
  };
  Row lanes;
  for (const auto& lane : lanes_) lanes.push_back(lane.first);
  Row arrows;
  for (const Arrow& each : arrows_) {
    arrows.push_back(Row{NanosecondsOf(each.sent), each.from, NanosecondsOf(each.arrived), each.to,
                         each.type, each.slot, each.text});
  }
  Row spans;
  for (const Span& each : spans_) {
    spans.push_back(
        Row{each.lane, each.kind, NanosecondsOf(each.from), NanosecondsOf(each.to), each.text});
  }
  const boost::json::object all{{"title", title},
                                {"tag", result.tag},
                                {"what", result.what},
                                {"end", NanosecondsOf(Time{result.simulated})},
                                {"lanes", std::move(lanes)},
                                {"arrows", std::move(arrows)},
                                {"spans", std::move(spans)},
                                {"points", rows_of(points_)},
                                {"witnesses", rows_of(Witnesses(result))}};
  return WithoutTags(boost::json::serialize(all)) + "\n";
}

}  // namespace paxos::sim
