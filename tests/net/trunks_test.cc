// Trunks through a relay that goes silent.
#include "net/peers/trunks.h"

#include <gtest/gtest.h>

#include "net/wire/shared_port.h"
#include "tests/net/relay.h"
#include "tests/rig/free_ports.h"

namespace paxos::net::trunks_test {
namespace {

using detail::ChannelHandle;
using detail::Trunks;

constexpr ClusterId kGroup{5};
constexpr Duration kShortSilence = std::chrono::milliseconds{500};
constexpr Duration kEndless = std::chrono::hours{1};

class TrunksTest : public testing::Test {
 protected:
  void Begin(Duration of_dialer, Duration of_listener) {
    ASSERT_EQ(port_.Open(), Status::Ok());
    port_.channels().Add(kGroup, runtime_, nullptr, [this](std::shared_ptr<ChannelHandle> channel) {
      accepted_.push_back(std::move(channel));
    });
    relay_.emplace(runtime_, number_);
    listener_ = *Trunks::Start(runtime_.io(), {.use = Trunks::Use::kPeers,
                                               .port = &port_,
                                               .warn = [](const std::string& /*line*/) {},
                                               .silence_max = of_listener});
    dialer_ = *Trunks::Start(runtime_.io(), {.use = Trunks::Use::kPeers, .silence_max = of_dialer});
  }
  bool Run(const std::function<bool()>& done) { return runtime_.RunUntil(done, kLong); }
  std::shared_ptr<ChannelHandle> Open() { return dialer_->Open(relay_->address(), kGroup); }
  std::shared_ptr<ChannelHandle> OpenUntilAccepted() {
    auto channel = Open();
    EXPECT_TRUE(Run([&] { return !accepted_.empty(); }));
    return channel;
  }
  // As a client does, it gives each channel a short time.
  bool RetriesGetThrough() {
    const std::size_t before = accepted_.size();
    for (const Instant end = Now() + kLong; Now() < end;) {
      const auto channel = Open();
      if (runtime_.RunUntil([&] { return accepted_.size() > before; }, kShortSilence / 5))
        return true;
    }
    return false;
  }

  Runtime runtime_;
  const std::uint16_t number_ = static_cast<std::uint16_t>(rig::FreePorts(1).front());
  detail::SharedPort port_{runtime_, {.address = {"127.0.0.1", number_}, .connections_max = 64}};
  std::vector<std::shared_ptr<ChannelHandle>> accepted_;
  std::optional<Relay> relay_;
  std::shared_ptr<Trunks> listener_;
  std::shared_ptr<Trunks> dialer_;
};

TEST_F(TrunksTest, ARetryLeavesATrunkThatPingsButDoesNotAnswer) {
  Begin(4 * kShortSilence, kEndless);
  const auto first = OpenUntilAccepted();
  relay_->connections[0].inward.is_silent = true;
  EXPECT_TRUE(RetriesGetThrough());
  EXPECT_EQ(first->Read().end, Status::Ok());  // the trunk may only be slow
}

TEST_F(TrunksTest, ARetryLeavesATrunkWhoseGreetingIsNotAnswered) {
  Begin(kShortSilence, kEndless);
  relay_->silent_from_the_start = 1;
  EXPECT_TRUE(RetriesGetThrough());
  EXPECT_FALSE(relay_->connections[0].inward.has_ended);
}

TEST_F(TrunksTest, TheListenerClosesATrunkOnWhichNothingComes) {
  Begin(kEndless, kShortSilence);
  const auto channel = OpenUntilAccepted();
  relay_->connections[0].inward.is_silent = true;
  EXPECT_TRUE(Run([&] { return !accepted_[0]->Read().end.ok(); }));
}

TEST_F(TrunksTest, AnIdleTrunkStays) {
  Begin(kShortSilence, kShortSilence);
  const auto channel = OpenUntilAccepted();
  EXPECT_FALSE(runtime_.RunUntil([&] { return !channel->Read().end.ok(); }, 4 * kShortSilence));
}

}  // namespace
}  // namespace paxos::net::trunks_test
