// Finds the newest events of a name or a prefix. The servers read events only forwards, so it goes
// back in windows of commands and reads each of them forwards, one page in a slice:
//
//   oldest ... [       third        )[ second )[1st) newest
//
// The windows grow while they have too few events. One with very many is tried again smaller.
#include <algorithm>
#include <deque>
#include <utility>

#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/api/reading.h"
#include "lockservice/doors/http/api/views.h"

namespace lockservice::doors::http {
namespace {

constexpr std::uint32_t kEventsOfASlice = 256;
constexpr std::uint64_t kFirstWindow = 256;
constexpr std::size_t kCrowdedWindow = 4096;  // events

class HistorySearch {
 public:
  HistorySearch(Exchange& exchange, ReadEvents events, EventPosition before, std::size_t limit)
      : exchange_(exchange),
        reading_(exchange, ProbeFor(events)),
        page_(std::move(events)),
        end_(before),
        limit_(limit) {
    page_.limit = kEventsOfASlice;
  }

  void Begin(Freshness freshness) {
    reading_.Begin(freshness, [this] {
      end_ = std::min(end_, EndOf(reading_.index()));
      OpenWindow();
    });
  }

 private:
  void OpenWindow() {
    const std::uint64_t last = end_.index.value();
    begin_ = width_ < last ? EndOf(paxos::CommandIndex{last - width_}) : EventPosition{};
    page_.after = begin_;
    window_.clear();
    seen_ = 0;
    is_forgotten_ = false;
    exchange_.Yield(Work::kLong, [this] { ReadPage(); });
  }

  void ReadPage() {
    std::optional<EventPage> page = reading_.Look<EventPage>(page_);
    if (!page) return;
    is_forgotten_ = is_forgotten_ || page->compacted;
    seen_ += page->events.size();
    for (Event& event : page->events) {
      if (event.position >= end_ || IsOfValue(event.change)) continue;
      window_.push_front(std::move(event));
      if (found_.size() + window_.size() > limit_ + 1) window_.pop_back();
    }
    if (!page->more || page->through >= end_) return CloseWindow();
    if (seen_ > kCrowdedWindow && width_ >= 8) {
      width_ /= 8;
      return OpenWindow();
    }
    page_.after = page->through;
    exchange_.Yield(Work::kLong, [this] { ReadPage(); });
  }

  void CloseWindow() {
    for (Event& event : window_) found_.push_back(std::move(event));
    if (found_.size() > limit_ || is_forgotten_ || begin_ == EventPosition{}) return Finish();
    end_ = begin_;
    width_ = std::min(width_, UINT64_MAX / 4) * 4;
    OpenWindow();
  }

  void Finish() {
    std::vector<std::string> events;
    for (std::size_t bytes = 0;
         events.size() < std::min(found_.size(), limit_) && bytes < kPageBytesMax;)
      bytes +=
          events.emplace_back(EventJson(exchange_, found_[events.size()], reading_.now())).size();
    const bool has_more = events.size() < found_.size();
    JsonObject json;
    json.List("events", events)
        .Flag("more", has_more)
        .Flag("forgotten", is_forgotten_ && !has_more);
    exchange_.Reply({200, json.Json("read", reading_.Json()).Line()});
  }

  Exchange& exchange_;
  Reading reading_;
  ReadEvents page_;
  // The window lies between these two, which are not part of it.
  EventPosition begin_;
  EventPosition end_;
  std::uint64_t width_ = kFirstWindow;
  std::size_t seen_ = 0;
  bool is_forgotten_ = false;  // the window begins before the oldest event that is kept
  std::size_t limit_;
  // Both have the newest first.
  std::deque<Event> window_;
  std::vector<Event> found_;
};

}  // namespace

void ServeHistory(Exchange& exchange, Parameters& given) {
  ReadEvents events = SelectedEvents(given);
  const std::optional<std::string> id = given.Text("before");
  const EventPosition before =
      id ? ReadEventId(given, "before", *id) : EndOf(paxos::CommandIndex{UINT64_MAX});
  const std::size_t limit = given.Limit();
  const Freshness freshness = GivenFreshness(given);
  if (RefuseMistake(exchange, given)) return;
  exchange.Keep<HistorySearch>(exchange, std::move(events), before, limit).Begin(freshness);
}

}  // namespace lockservice::doors::http
