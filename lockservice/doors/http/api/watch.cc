// Streams events as server-sent events. It reads the next page only when the socket has taken the
// last one, so all that a slow reader costs is its position.
#include <utility>

#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/api/views.h"

namespace lockservice::doors::http {
namespace {

constexpr std::uint32_t kEventsOfAPage = 128;
constexpr std::chrono::seconds kHeartbeatEvery{10};
constexpr std::chrono::milliseconds kRetryAfter{250};

// No command has this index, so a read from here finds no events, and says where the present is.
constexpr EventPosition kBehindAll = EndOf(paxos::CommandIndex{UINT64_MAX});

std::string Notice(std::string_view type, std::string_view code, const paxos::Status& why) {
  return "event: " + std::string(type) + "\ndata: " + ErrorResponse(0, code, why.message()).body +
         "\n";
}

class EventStream {
 public:
  EventStream(Exchange& exchange, ReadEvents events)
      : exchange_(exchange), next_(std::move(events)) {}

  // A browser's EventSource gives up for good on a 503, so one that resumes gets its stream at
  // once.
  void Begin(std::optional<EventPosition> after) {
    next_.after = kBehindAll;
    next_.limit = kEventsOfAPage;
    if (const auto may = exchange_.Peek(ProbeFor(next_)); !may.has_value())
      return Fail(exchange_, may.error());
    if (after) {
      next_.after = *after;
      is_resumed_ = true;
      Open();
    }
    Ask();
  }

 private:
  enum class Told : std::uint8_t { kNothing, kReady, kUnavailable };

  void Open() {
    is_open_ = true;
    // The header keeps nginx from gathering the stream.
    exchange_.BeginStream(
        {200, "retry: 1000\n\n", "text/event-stream", {{"X-Accel-Buffering", "no"}}});
    Beat();
  }

  void Beat() {
    exchange_.After(kHeartbeatEvery, [this] {
      if (!is_blocked_) exchange_.Write(": alive\n\n");
      Beat();
    });
  }

  void Ask() {
    next_.wait = told_ == Told::kReady ? kWatchWaitMax : std::chrono::milliseconds{};
    exchange_.Read(next_, [this](const paxos::Result<ReadResult>& read) {
      read.has_value() ? OnPage(*read) : OnFailure(read.error());
    });
  }

  void OnPage(const ReadResult& read) {
    if (!is_open_) Open();
    const auto& page = std::get<EventPage>(read.reply);
    // An id from the future is of another cluster, or from before a restore.
    const bool is_ahead = next_.after.index > read.index;
    const EventPosition through = is_ahead ? EndOf(read.index) : page.through;
    std::string text;
    if (std::exchange(told_, Told::kReady) != Told::kReady)
      text += "event: ready\nid: " + EventId(is_ahead ? through : next_.after) + "\ndata: {}\n\n";
    if (page.compacted || (is_ahead && is_resumed_)) text += "event: gap\ndata: {}\n\n";
    for (const Event& event : page.events) {
      if (IsOfValue(event.change)) continue;
      text += "id: " + EventId(event.position) +
              "\ndata: " + EventJson(exchange_, event, read.log_time) + "\n\n";
    }
    // So a watcher of a quiet name does not resume from a place that is long forgotten.
    if (page.events.empty() && !is_ahead && through != next_.after)
      text += "id: " + EventId(through) + "\n\n";
    next_.after = through;
    SendThenAsk(text, {});
  }

  void OnFailure(const paxos::Status& why) {
    if (!is_open_) return Fail(exchange_, why);
    if (why.code() == paxos::ErrorCode::kNotPermitted) {
      exchange_.Write(Notice("refused", "forbidden", why));
      return exchange_.EndStream();
    }
    if (exchange_.context().gateway.is_cut_off()) {
      exchange_.Write(Notice("unavailable", "unavailable", why));
      return exchange_.EndStream();
    }
    const bool is_news = std::exchange(told_, Told::kUnavailable) != Told::kUnavailable;
    SendThenAsk(is_news ? Notice("unavailable", "unavailable", why) : "", kRetryAfter);
  }

  void SendThenAsk(const std::string& text, paxos::Duration pause) {
    exchange_.Write(text);
    is_blocked_ = !text.empty();
    exchange_.WhenDrained([this, pause] {
      is_blocked_ = false;
      exchange_.After(pause, [this] { Ask(); });
    });
  }

  Exchange& exchange_;
  ReadEvents next_;
  Told told_ = Told::kNothing;
  bool is_resumed_ = false;
  bool is_open_ = false;
  bool is_blocked_ = false;
};

}  // namespace

void ServeWatch(Exchange& exchange, Parameters& given) {
  ReadEvents events = SelectedEvents(given);
  std::optional<EventPosition> after;
  if (const auto id = given.Text("after")) after = ReadEventId(given, "after", *id);
  const std::string_view last = Find(exchange.request().headers, "last-event-id").value_or("");
  if (!last.empty()) after = ReadEventId(given, "Last-Event-ID", last);
  if (RefuseMistake(exchange, given)) return;
  exchange.Keep<EventStream>(exchange, std::move(events)).Begin(after);
}

}  // namespace lockservice::doors::http
