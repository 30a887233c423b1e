// Requests to one mount, without a server, on a lock table whose time the test moves.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "lockservice/doors/http/exchange.h"
#include "tests/lockservice/doors/table_gateway.h"

namespace lockservice::doors::leasing {

class FakeExchange final : public http::Exchange {
 public:
  FakeExchange(const DoorContext& context, const paxos::Instant& now, http::HttpRequest request,
               Caller caller)
      : context_(context), now_(now), request_(std::move(request)), caller_(std::move(caller)) {}

  void HangUp() {
    has_ended_ = true;
    EndSteps();
    timers_.clear();
  }
  void FireTimers() {
    while (!timers_.empty() && timers_.begin()->first <= now_)
      timers_.extract(timers_.begin()).mapped()();
  }

  std::optional<http::HttpResponse> response{};

  // ---- Exchange
  [[nodiscard]] const http::HttpRequest& request() const override { return request_; }
  [[nodiscard]] const Credentials& credentials() const override { return credentials_; }
  [[nodiscard]] const Caller& caller() const override { return caller_; }
  void NameCaller(std::string name) override { caller_.name = std::move(name); }
  [[nodiscard]] const DoorContext& context() const override { return context_; }
  [[nodiscard]] paxos::Instant now() const override { return now_; }
  void Reply(http::HttpResponse reply) override {
    if (!has_ended_) response = std::move(reply);
    HangUp();
  }
  void After(paxos::Duration delay, Callback then) override { timers_.emplace(now_ + delay, then); }
  void WhenRoomForLongAnswer(std::size_t /*cost*/, Callback then) override {
    Yield(Work::kLong, then);
  }
  void BeginStream(http::HttpResponse /*head*/) override {
    FAIL() << "streams are tested with an HttpRig";
  }
  void Write(std::string_view /*bytes*/) override {}
  void WhenDrained(Callback /*then*/) override {}
  void EndStream() override {}

 private:
  const DoorContext& context_;
  const paxos::Instant& now_;
  http::HttpRequest request_;
  Credentials credentials_;
  Caller caller_;
  bool has_ended_ = false;
  std::multimap<paxos::Instant, Callback> timers_;
};

// The first string or number under `key`, without quotes; empty if there is none.
inline std::string ValueOf(const http::HttpResponse& response, const std::string& key) {
  const std::size_t at = response.body.find('"' + key + "\":");
  if (at == std::string::npos) return "";
  const std::string rest = response.body.substr(at + key.size() + 3);
  return rest.starts_with('"') ? rest.substr(1, rest.find('"', 1) - 1)
                               : rest.substr(0, rest.find_first_of(",}"));
}

class MountFixture : public testing::Test {
 protected:
  explicit MountFixture(http::Mount mount) : mount_(std::move(mount)) {}

  // The handler has made its first call, but has not got the answer.
  FakeExchange& Begin(const std::string& method, const std::string& target,
                      const std::string& body = "") {
    const std::size_t mark = std::min(target.find('?'), target.size());
    const auto query = http::ParseForm(target.substr(std::min(mark + 1, target.size())));
    FakeExchange& exchange = exchanges_.emplace_back(
        context_, now_, http::HttpRequest{method, target.substr(0, mark), *query, {}, body},
        Caller{.door = mount_.door, .user = user_, .program = program_});
    mount_.serve(exchange);
    return exchange;
  }
  FakeExchange& Send(const std::string& method, const std::string& target,
                     const std::string& body = "") {
    FakeExchange& exchange = Begin(method, target, body);
    gateway_.Deliver();
    return exchange;
  }
  // Status 0: there is no answer yet.
  http::HttpResponse Ask(const std::string& method, const std::string& target,
                         const std::string& body = "") {
    return Send(method, target, body).response.value_or(http::HttpResponse{0});
  }
  void DropExchanges() { exchanges_.clear(); }
  // Answers that were due come only afterwards.
  void Pass(paxos::Duration time) {
    now_ += time;
    gateway_.Advance(time);
    for (FakeExchange& exchange : exchanges_) exchange.FireTimers();
    gateway_.Deliver();
  }
  [[nodiscard]] LeaseView ViewOf(const std::string& name) const {
    return std::get<LeaseView>(gateway_.table.Answer(DescribeLease{name}));
  }

  TableGateway gateway_;
  std::string user_;
  std::string program_;
  std::vector<std::string> warnings_;

 private:
  http::Mount mount_;
  paxos::net::Runtime runtime_;
  RuntimePlatform platform_{runtime_};
  DoorContext context_{platform_, gateway_, gateway_,
                       [this](const std::string& line) { warnings_.push_back(line); }};
  paxos::Instant now_{};
  std::list<FakeExchange> exchanges_;
};

}  // namespace lockservice::doors::leasing
