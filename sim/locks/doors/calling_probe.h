// A probe of the HTTP port that makes one call after another. After an unexpected status it leaves
// and begins anew, since that call may yet take effect.
#pragma once

#include <fmt/format.h>

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "sim/locks/doors/http.h"
#include "sim/locks/doors/probe.h"

namespace paxos::sim {

struct ProbeCallOptions {
  std::size_t connection = 0;
  int other_status = 200;  // that is expected besides 200
};

class CallingProbe : public DoorProbe {
 public:
  explicit CallingProbe(const Setting& setting, std::size_t connections = 1)
      : DoorProbe(setting, DoorPort::kHttp, connections) {}

 protected:
  using Then = std::function<void(const HttpAnswer&)>;

  void Call(std::string request, Then then, ProbeCallOptions how = {}) {
    calls_[how.connection] = {std::move(then), how.other_status};
    Send(std::move(request), how.connection);
  }
  void After(Duration pause, std::function<void()> next) {
    next_ = std::move(next);
    ThinkFor(pause);
  }

  std::size_t Hear(std::string_view bytes, std::size_t connection) override {
    const std::optional<HttpAnswer> answer = ParseHttpAnswer(bytes);
    if (!answer) return 0;
    PAXOS_CHECK("DOOR", calls_.contains(connection), bytes);
    const auto [then, other_status] = std::move(calls_.extract(connection).mapped());
    answer->status == 200 || answer->status == other_status ? then(*answer) : Leave();
    return bytes.size();
  }
  void OnLeft() override {
    calls_.clear();
    next_ = nullptr;
  }

 private:
  // Is called on new connections, and after Think.
  virtual void Begin() = 0;
  void Act() final { next_ ? std::exchange(next_, nullptr)() : Begin(); }

  std::map<std::size_t, std::pair<Then, int>> calls_;  // by their connection
  std::function<void()> next_;
};

inline std::string EtcdGrantOf(seconds ttl) {
  return HttpRequestOf("POST /v3/lease/grant", fmt::format(R"({{"TTL":{}}})", ttl.count()));
}

// The lease's ID is also the value. A lost try reads the key.
inline std::string EtcdTryOf(const std::string& name, const std::string& lease) {
  return HttpRequestOf(
      "POST /v3/kv/txn",
      fmt::format(R"({{"compare":[{{"key":{0},"target":"CREATE"}}],)"
                  R"("success":[{{"request_put":{{"key":{0},"value":{1},"lease":"{2}"}}}}],)"
                  R"("failure":[{{"request_range":{{"key":{0}}}}}]}})",
                  Quoted(name), Quoted(lease), lease));
}

}  // namespace paxos::sim
