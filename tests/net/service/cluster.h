// Services in one process, with a state machine that makes mistakes on request.
#pragma once

#include <gtest/gtest.h>

#include <condition_variable>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "quorate/service.h"
#include "tests/rig/free_ports.h"
#include "tests/storage/temp_directory.h"

namespace paxos::service {

inline constexpr Duration kPatience = std::chrono::seconds{60};

template <class Condition>
bool Eventually(const Condition& is_so) {
  const auto end = std::chrono::steady_clock::now() + kPatience;
  while (!is_so()) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(milliseconds{5});
  }
  return true;
}

// "add" counts, and a question is answered with the sum. Any other call goes to `other`.
struct Tally : ServiceMachine {
  using Other = std::function<std::string(std::string_view call)>;
  explicit Tally(Other given = {}) : other(std::move(given)) {}

  CallOutcome Apply(const CallContext& /*context*/, std::string_view call) override {
    return {call == "add" ? std::to_string(++sum) : other(call)};
  }
  [[nodiscard]] std::string Answer(std::string_view question) const override {
    return question == "sum" ? std::to_string(sum) : other(question);
  }
  [[nodiscard]] std::string Snapshot() const override { return std::to_string(sum); }
  Status Restore(std::string_view snapshot) override {
    sum = std::stoull(std::string(snapshot));
    return Status::Ok();
  }
  [[nodiscard]] bool MayRevoke() const override { return false; }

  Other other;
  std::uint64_t sum = 0;
};

class Lines {
 public:
  Log log() {
    return [this](Severity /*severity*/, const std::string& line) {
      const std::lock_guard lock(mutex_);
      text_ += line + "\n";
      grown_.notify_all();
    };
  }
  testing::AssertionResult Await(const std::string& words) {
    std::unique_lock lock(mutex_);
    if (grown_.wait_for(lock, kPatience, [&] { return text_.find(words) != std::string::npos; }))
      return testing::AssertionSuccess();
    return testing::AssertionFailure() << "not among:\n" << text_;
  }
  std::string text() {
    const std::lock_guard lock(mutex_);
    return text_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable grown_;
  std::string text_;
};

template <class T>
std::string MessageOf(const Result<T>& result) {
  return result ? "no error" : result.error().message();
}

inline testing::AssertionResult Says(const std::string& text, const std::string& words) {
  if (text.find(words) != std::string::npos) return testing::AssertionSuccess();
  return testing::AssertionFailure() << text;
}

class ServiceCluster : public testing::Test {
 protected:
  // Of the servers a to d.
  std::string ClientAddress(char name) const { return Address(2 * Place(name) + 1); }
  std::string Server(char name) const {
    return name + ("=" + Address(2 * Place(name))) + "," + ClientAddress(name);
  }
  ServiceOptions OptionsOf(char name) {
    ServiceOptions options = options_;
    options.directory = folder_ / std::string(1, name);
    if (has_tls_) options.tls = options.directory + "-tls";
    options.log = lines_.log();
    return options;
  }
  Founding FoundingOf(char self, const std::string& names) const {
    Founding founding{"tally", std::string(1, self)};
    for (const char name : names) founding.servers.push_back(Server(name));
    return founding;
  }
  void Found(const std::string& names) {
    for (const char name : names)
      EXPECT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, names)), Status::Ok());
    for (const char name : names) Start(name);
  }
  void Start(char name) {
    services_[name] = *Service::Start(OptionsOf(name), std::make_unique<Tally>(other_));
  }
  std::unique_ptr<Client> ClientOf(char name, const std::string& tls = {}) {
    return *Client::Make(
        {.servers = ClientAddress(name), .tls = tls, .timeout = kPatience, .log = lines_.log()});
  }
  // Until all founders have run together, members cannot change.
  void AwaitMembersLevel() {
    while (services_.at('a')->AskForMembers().get()->levels.core < kMembersLevel) {
    }
  }
  // Returns c's directory, whose copy ends in "-old". Then b stops, so c has to vote for each call.
  std::string FoundAndCopyC() {
    Found("abc");
    AwaitAllHaveWritten();
    std::string directory = OptionsOf('c').directory;
    services_.erase('c');
    std::filesystem::copy(directory, directory + "-old", std::filesystem::copy_options::recursive);
    Start('c');
    services_.erase('b');
    return directory;
  }

  // A founder that is restarted with an empty log is taken for a second disk.
  void AwaitAllHaveWritten() {
    for (const auto& [name, service] : services_) {
      const auto client = ClientOf(name);
      while (client->AskForStatus().get()->chosen == Slot{}) std::this_thread::yield();
    }
  }

  storage::TempDirectory folder_;
  Lines lines_;
  ServiceOptions options_{.call_timeout = kPatience, .storage = {.free_bytes_min = 0}};
  bool has_tls_ = false;
  Tally::Other other_;
  std::map<char, std::unique_ptr<Service>> services_;

 private:
  static std::size_t Place(char name) { return static_cast<std::size_t>(name - 'a'); }
  std::string Address(std::size_t port) const {
    return "127.0.0.1:" + std::to_string(ports_.at(port));
  }

  std::vector<int> ports_ = rig::FreePorts(8);
};

}  // namespace paxos::service
