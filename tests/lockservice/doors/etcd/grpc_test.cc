// What real clients of gRPC do not send, or cannot show: slow readers, forgotten history, a server
// that is cut off, bounds, and frames that make no sense.
#include <gtest/gtest.h>
#include <nghttp2/nghttp2.h>

#include "tests/lockservice/doors/etcd/grpc_frames.h"
#include "tests/lockservice/doors/http/http_rig.h"

namespace lockservice::doors::etcd::grpc_test {

using std::chrono::seconds;

constexpr const char* kWatch = "/etcdserverpb.Watch/Watch";
constexpr const char* kRange = "/etcdserverpb.KV/Range";
constexpr const char* kLock = "/v3lockpb.Lock/Lock";

// One connection, and what has come on each of its streams.
class Peer {
 public:
  struct Heard {
    std::string data{};
    std::map<std::string, std::string> fields{};
  };

  explicit Peer(http::HttpRig& rig) : client(rig.Connect()) {
    nghttp2_hd_inflate_new(&inflater_);
    for (const char byte : GrpcPreface()) client.Send({&byte, 1});
  }
  Peer(const Peer&) = delete;
  ~Peer() { nghttp2_hd_inflate_del(inflater_); }

  template <class Request>
  std::size_t Begin(const std::string& method, const Request& request, bool is_last = true) {
    last_stream_ += 2;
    client.Send(GrpcHead(last_stream_, method) + GrpcData(last_stream_, request, is_last));
    return last_stream_;
  }
  // Empty: the call goes on.
  std::string StatusOf(std::size_t stream) { return On(stream).fields["grpc-status"]; }
  // The messages that have come whole since the last time.
  template <class Response>
  std::vector<Response> Take(std::size_t stream) {
    std::vector<Response> all;
    for (std::string& data = On(stream).data; data.size() >= 5;) {
      const std::size_t size = NumberIn(data.substr(1, 4));
      if (data.size() < 5 + size) break;
      EXPECT_TRUE(ProtoReader().ReadAll(data.substr(5, size), all.emplace_back()).ok());
      data.erase(0, 5 + size);
    }
    return all;
  }
  void OpenWindowOf(std::size_t stream) {
    for (const std::size_t each : {stream, std::size_t{0}})
      client.Send(GrpcFrame(FrameType::kWindow, 0, each, FourBytes(1 << 24)));
  }
  Heard& On(std::size_t stream) {
    for (std::string& bytes = client.wire().received; !bytes.empty();) {
      const std::string payload = bytes.substr(9, NumberIn(bytes.substr(0, 3)));
      Heard& heard = heard_[NumberIn(bytes.substr(5, 4))];
      if (FrameType{bytes[3]} == FrameType::kData) heard.data += payload;
      if (FrameType{bytes[3]} == FrameType::kHeaders) Inflate(payload, heard);
      if (FrameType{bytes[3]} == FrameType::kGoAway) heard.fields["goaway"] = payload;
      bytes.erase(0, 9 + payload.size());
    }
    return heard_[stream];
  }

  http::HttpRig::Client client;

 private:
  static std::size_t NumberIn(const std::string& bytes) {
    std::size_t number = 0;
    for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
    return number;
  }
  void Inflate(std::string_view block, Heard& heard) {
    for (int flags = 0; (flags & NGHTTP2_HD_INFLATE_FINAL) == 0;) {
      nghttp2_nv field{};
      const auto* bytes = reinterpret_cast<const std::uint8_t*>(block.data());
      const ssize_t used =
          nghttp2_hd_inflate_hd2(inflater_, &field, &flags, bytes, block.size(), 1);
      ASSERT_GE(used, 0);
      block.remove_prefix(static_cast<std::size_t>(used));
      if ((flags & NGHTTP2_HD_INFLATE_EMIT) == 0) continue;
      heard.fields[{field.name, field.name + field.namelen}] = {field.value,
                                                                field.value + field.valuelen};
    }
    nghttp2_hd_inflate_end_headers(inflater_);
  }

  nghttp2_hd_inflater* inflater_ = nullptr;
  std::map<std::size_t, Heard> heard_;
  std::size_t last_stream_ = 1;  // the first stream is for the test's own frames
};

class GrpcTest : public testing::Test {
 protected:
  std::int64_t Write(const std::string& key, const std::string& value = "") {
    rig_.gateway.Native(Transact{.writes = {PutValue{key, value}}});
    rig_.Settle();
    return static_cast<std::int64_t>(rig_.gateway.table.last_token().value());
  }
  std::int64_t WriteTenLargeValues(char filler) {
    std::int64_t last = 0;
    for (int i = 0; i < 10; ++i) last = Write("k" + std::to_string(i), std::string(20'000, filler));
    return last;
  }
  std::size_t Watch(const WatchCreation& creation) {
    return peer_.Begin(kWatch, WatchRequest{creation}, false);
  }
  void KeepEvents(std::size_t count) {
    LockTable small({.key_events_max = count});
    rig_.gateway.table.Swap(small);
  }
  std::size_t Waiting() {
    return std::get<LockView>(rig_.gateway.table.Answer(GetLock{"a"})).waiting;
  }

  http::HttpRig rig_;
  Peer peer_{rig_};
};

TEST_F(GrpcTest, AWaiterThatCancelsItsCallOrHangsUpLeavesTheQueue) {
  EXPECT_EQ(peer_.StatusOf(peer_.Begin(kLock, LockRequest{"a"})), "0");
  const std::size_t cancelled = peer_.Begin(kLock, LockRequest{"a"});
  peer_.Begin(kLock, LockRequest{"a"});
  EXPECT_EQ(Waiting(), 2U);
  peer_.client.Send(GrpcReset(cancelled));
  EXPECT_EQ(Waiting(), 1U);
  peer_.client.HangUp();
  EXPECT_EQ(Waiting(), 0U);
  EXPECT_EQ(rig_.server.shared_bytes(), 0U);
}

TEST_F(GrpcTest, AWaiterLeavesTheQueueAtItsDeadline) {
  peer_.Begin(kLock, LockRequest{"a"});
  std::size_t stream = 5;
  for (const std::string timeout : {"2000m", "99999999H", "-1S", "S", "1"}) {
    std::string block = GrpcHead(stream, kLock).substr(9);
    block.append(1, '\0').append("\x0cgrpc-timeout").append(1, static_cast<char>(timeout.size()));
    peer_.client.Send(GrpcFrame(FrameType::kHeaders, 4, stream, block + timeout) +
                      GrpcData(stream, LockRequest{"a"}));
    EXPECT_EQ(peer_.StatusOf(stream), stream <= 7 ? "" : "3");
    stream += 2;
  }
  rig_.Advance(seconds{1});
  EXPECT_EQ(Waiting(), 2U);
  rig_.Advance(seconds{1});
  EXPECT_EQ(peer_.StatusOf(5), "4");
  EXPECT_EQ(Waiting(), 1U);
}

TEST_F(GrpcTest, TheHealthServiceKnowsOnlyTheWholeServer) {
  const auto ask = [&](const std::string& method, const std::string& service) {
    return peer_.Begin("/grpc.health.v1.Health/" + method, HealthRequest{{service}});
  };
  EXPECT_EQ(peer_.Take<HealthResponse>(ask("Check", "")).at(0).status, 1U);
  EXPECT_EQ(peer_.StatusOf(ask("Check", "x")), "5");
  EXPECT_EQ(peer_.Take<HealthResponse>(ask("Watch", "x")).at(0).status, 3U);
  const std::size_t watch = ask("Watch", "");
  EXPECT_EQ(peer_.Take<HealthResponse>(watch).at(0).status, 1U);
  EXPECT_EQ(peer_.StatusOf(watch), "");
}

TEST_F(GrpcTest, PlainRequestsHaveTheGuardsAndBoundsOfHttp1) {
  std::size_t stream = 1;
  for (const auto& [path, status] :
       {std::pair{"/version?a=b", "200"}, {"/%", "400"}, {"/v3/kv/range", "403"}}) {
    peer_.client.Send(GrpcHead(stream, path, "text/plain") +
                      GrpcFrame(FrameType::kData, 1, stream, ""));
    EXPECT_EQ(peer_.On(stream).fields[":status"], status);
    EXPECT_EQ(peer_.On(stream).fields["x-frame-options"], "DENY");
    stream += 2;
  }
  peer_.client.Send(GrpcFrame(FrameType::kSettings, 1, 0, "") +
                    GrpcHead(7, "/version", "text/plain") + GrpcHead(9, "/version", "text/plain"));
  for (int i = 0; i < 33; ++i)
    peer_.client.Send(GrpcFrame(FrameType::kData, 0, 7, std::string(16'384, 'x')));
  EXPECT_EQ(peer_.On(7).fields[":status"], "413");
  rig_.Advance(seconds{11});
  EXPECT_EQ(peer_.On(9).fields[":status"], "408");
  EXPECT_EQ(rig_.server.shared_bytes(), 0U);
}

TEST_F(GrpcTest, TheWatchersOfOneStreamHearOnlyOfTheirOwnKeys) {
  const std::size_t stream = Watch({"a"});
  peer_.client.Send(GrpcData(stream, WatchRequest{WatchCreation{"b/", "b0"}}, false));
  ASSERT_EQ(peer_.Take<WatchResponse>(stream).size(), 2U);
  for (const char* key : {"ab", "b", "b/1", "b0", "a"}) Write(key);
  peer_.client.Send(GrpcData(stream, WatchRequest{.cancel = WatchCancellation{0}}, false));
  const std::int64_t last = Write("a");
  peer_.client.Send(GrpcData(stream, WatchRequest{.progress = NoFields{}}));
  const auto heard = peer_.Take<WatchResponse>(stream);
  ASSERT_EQ(heard.size(), 4U);
  EXPECT_EQ(std::pair(heard[0].watch_id, heard[0].events.at(0).kv.key),
            std::pair(1L, std::string("b/1")));
  EXPECT_EQ(std::pair(heard[1].watch_id, heard[1].events.at(0).kv.key),
            std::pair(0L, std::string("a")));
  EXPECT_TRUE(heard[2].canceled);
  EXPECT_EQ(std::pair(heard[3].watch_id, heard[3].header.revision), std::pair(-1L, last));
}

TEST_F(GrpcTest, AWatchOfOneKeyTellsOfTheEndOfAHolderThatItsClientMayHaveSeen) {
  const std::int64_t token = Write("b") + 1;
  const auto held = std::get<Granted>(rig_.gateway.Native(Acquire{"a"}).value());
  const std::size_t early = Watch({"a", "", token + 1});
  rig_.gateway.Native(Release{.name = "a", .token = held.token});
  const std::int64_t later = Write("b");
  for (const std::size_t stream : {early, Watch({"a", "", token + 1})}) {
    const auto heard = peer_.Take<WatchResponse>(stream);
    ASSERT_EQ(heard.size(), 2U);
    EXPECT_EQ(heard[1].events.at(0).type, EventType::kDelete);
  }
  for (const std::size_t stream :
       {Watch({"a"}), Watch({"a", "", later + 1}), Watch({"a", "b", token})})
    EXPECT_EQ(peer_.Take<WatchResponse>(stream).size(), 1U);
}

TEST_F(GrpcTest, AWatcherIsToldOfAHoldersEndWhoseEventItsServerHasSkipped) {
  LockTable forgetful({.events_max = 1});
  rig_.gateway.table.Swap(forgetful);
  const auto held = std::get<Granted>(rig_.gateway.Native(Acquire{"a"}).value());
  const std::size_t stream = Watch({"a"});
  rig_.gateway.Native(Release{.name = "a", .token = held.token});
  Write("b");
  EXPECT_EQ(peer_.Take<WatchResponse>(stream).back().events.size(), 1U);
}

TEST_F(GrpcTest, AWatchThatMayHaveBeenToldOfAnEndIsToldAgainAfterAPause) {
  const std::int64_t token = Write("b") + 1;
  const auto held = std::get<Granted>(rig_.gateway.Native(Acquire{"a"}).value());
  rig_.gateway.Native(Release{.name = "a", .token = held.token});
  const std::size_t stream = Watch({"a", "", token + 1});
  EXPECT_EQ(peer_.Take<WatchResponse>(stream).size(), 1U);
  rig_.Advance(seconds{1});
  EXPECT_EQ(peer_.Take<WatchResponse>(stream).at(0).events.size(), 1U);
}

TEST_F(GrpcTest, CreatesWatchersInTheOrderOfTheirRequests) {
  const std::int64_t revision = Write("b");
  peer_.client.Send(GrpcHead(1, kWatch) + GrpcData(1, WatchRequest{WatchCreation{"a"}}, false) +
                    GrpcData(1, WatchRequest{WatchCreation{"b", "", revision}}, false));
  const auto heard = peer_.Take<WatchResponse>(1);
  ASSERT_EQ(heard.size(), 3U);
  EXPECT_EQ(std::pair(heard[2].watch_id, heard[2].events.size()), std::pair(1L, 1UL));
}

TEST_F(GrpcTest, ReportsNoProgressToAWatcherThatIsAhead) {
  const std::size_t stream = Watch({"a", "", 1000});
  peer_.client.Send(GrpcData(stream, WatchRequest{.progress = NoFields{}}));
  EXPECT_EQ(peer_.Take<WatchResponse>(stream).size(), 1U);
}

TEST_F(GrpcTest, AWatchWithoutALeaderFailsSoThatItsClientTriesAgain) {
  rig_.gateway.failure = {paxos::ErrorCode::kOverloaded, "later"};
  const std::size_t stream = Watch({"a"});
  EXPECT_EQ(peer_.StatusOf(stream), "14");
  EXPECT_EQ(peer_.On(stream).fields["grpc-message"], "later");
}

TEST_F(GrpcTest, AnIdleWatcherOutlastsTheHistory) {
  KeepEvents(2);
  const std::size_t stream = Watch({"a/", "a0"});
  for (int i = 0; i < 9; ++i) Write("other");
  Write("a/1");
  EXPECT_EQ(peer_.Take<WatchResponse>(stream).back().events.size(), 1U);
}

TEST_F(GrpcTest, AForgottenRevisionDoesOnlyForOneKeyThatHasNotChangedSince) {
  KeepEvents(2);
  const std::int64_t first = Write("a");
  for (int i = 0; i < 6; ++i) Write("b");
  const auto is_compacted = [&](const WatchCreation& creation) {
    return peer_.Take<WatchResponse>(Watch(creation)).back().compact_revision > first;
  };
  EXPECT_FALSE(is_compacted({"a", "", first + 1}));
  EXPECT_TRUE(is_compacted({"a", "", first}));
  EXPECT_TRUE(is_compacted({"b", "", first}));
  EXPECT_TRUE(is_compacted({"gone", "", first}));
  EXPECT_TRUE(is_compacted({"a", "b", first}));
}

TEST_F(GrpcTest, ASlowWatcherCostsNoMemoryAndMissesNothing) {
  const std::size_t stream = Watch({"a"});
  std::vector<std::int64_t> written;
  for (int i = 0; i < 40; ++i) written.push_back(Write("a", std::string(50'000, 'v')));
  EXPECT_LT(rig_.server.shared_bytes(), 200'000U);
  peer_.OpenWindowOf(stream);
  std::vector<std::int64_t> told;
  for (const WatchResponse& response : peer_.Take<WatchResponse>(stream)) {
    for (const WatchEvent& event : response.events) told.push_back(event.kv.mod_revision);
  }
  EXPECT_EQ(told, written);
}

TEST_F(GrpcTest, LargeWritesCostOnlyTheirOwnWatchersTheHistory) {
  LockTable small({.key_event_bytes_max = 50'000});
  rig_.gateway.table.Swap(small);
  const std::int64_t first = Write("a", "small");
  WriteTenLargeValues('v');
  EXPECT_EQ(peer_.Take<WatchResponse>(Watch({"a", "b", first})).back().events.at(0).kv.value,
            "small");
  const auto of_writer = peer_.Take<WatchResponse>(Watch({"k", "l", first}));
  ASSERT_EQ(of_writer.size(), 2U);
  EXPECT_GT(of_writer.back().compact_revision, first);
  EXPECT_EQ(rig_.gateway.budgets().key_history.refusals(), 1U);
}

TEST_F(GrpcTest, ALongRangeIsMadeInPiecesFromOneRevision) {
  const std::int64_t revision = WriteTenLargeValues('v');
  rig_.gateway.after_yield = [&] {
    if (rig_.gateway.yields == 4) rig_.gateway.Native(Transact{.writes = {PutValue{"k9", "new"}}});
  };
  const std::size_t stream = peer_.Begin(kRange, RangeRequest{"k", "l"});
  peer_.OpenWindowOf(stream);
  const RangeResponse range = peer_.Take<RangeResponse>(stream).at(0);
  EXPECT_GT(rig_.gateway.yields, 4);
  EXPECT_EQ(range.header.revision, revision);
  ASSERT_EQ(range.kvs.size(), 10U);
  EXPECT_EQ(range.kvs.back().value.size(), 20'000U);
}

TEST_F(GrpcTest, AClientThatDoesNotReadHoldsOneLongAnswerAndOnlyForAWhile) {
  Budget& budget = rig_.gateway.budgets().http_bytes;
  budget.SetLimit(1'000'000);
  WriteTenLargeValues('v');
  for (int i = 0; i < 20; ++i) peer_.Begin(kRange, RangeRequest{"k", "l"});
  EXPECT_LT(budget.used(), 250'000U);
  Peer other(rig_);
  const std::size_t stream = other.Begin(kRange, RangeRequest{"k", "l"});
  other.OpenWindowOf(stream);
  EXPECT_EQ(other.StatusOf(stream), "0");
  EXPECT_EQ(budget.refusals(), 0U);
  rig_.Advance(seconds{10});
  EXPECT_EQ(budget.refusals(), 1U);
  peer_.client.HangUp();
  EXPECT_EQ(budget.used(), 0U);
}

TEST_F(GrpcTest, ASmallListingPassesSlowReadersAtItsOwnAddress) {
  Budget& budget = rig_.gateway.budgets().http_bytes;
  budget.SetLimit(3'000'000);
  WriteTenLargeValues('v');
  std::list<Peer> slow;
  while (slow.size() < 20) slow.emplace_back(rig_).Begin(kRange, RangeRequest{"k", "l"});
  EXPECT_GT(budget.used(), budget.limit() / 2);
  EXPECT_EQ(peer_.StatusOf(peer_.Begin(kRange, RangeRequest{"k0", "k2"})), "0");
}

TEST_F(GrpcTest, RenewalsEndWithTheirLastAnswer) {
  const std::size_t grant = peer_.Begin("/etcdserverpb.Lease/LeaseGrant", GrantRequest{10});
  const OneLease lease{peer_.Take<LeaseResponse>(grant).at(0).id};
  const std::size_t stream = peer_.Begin("/etcdserverpb.Lease/LeaseKeepAlive", lease, false);
  EXPECT_EQ(peer_.StatusOf(stream), "");
  peer_.client.Send(GrpcData(stream, OneLease{7}));
  const auto heard = peer_.Take<LeaseResponse>(stream);
  ASSERT_EQ(heard.size(), 2U);
  EXPECT_EQ(std::pair(heard[0].ttl, heard[1].ttl), std::pair(10L, 0L));
  EXPECT_EQ(peer_.StatusOf(stream), "0");
}

TEST_F(GrpcTest, AServerThatIsCutOffEndsItsStreamsAndCloses) {
  const std::size_t stream = Watch({"a"});
  rig_.server.SendClientsAway();
  rig_.Settle();
  EXPECT_EQ(peer_.On(0).fields["goaway"], FourBytes(stream) + FourBytes(0));
  EXPECT_EQ(peer_.StatusOf(stream), "14");
  EXPECT_EQ(rig_.server.connections(), 0U);
}

TEST_F(GrpcTest, ClosesAConnectionOnlyWhileItHasNoCall) {
  const std::size_t stream = Watch({"a"});
  rig_.Advance(seconds{300});
  EXPECT_EQ(rig_.server.connections(), 1U);
  peer_.client.Send(GrpcReset(stream));
  rig_.Advance(seconds{121});
  EXPECT_EQ(peer_.On(0).fields["goaway"], FourBytes(stream) + FourBytes(0));
  EXPECT_EQ(rig_.server.connections(), 0U);
}

TEST_F(GrpcTest, RefusesWhatItCannotReadAndGoesOn) {
  using namespace std::string_literals;
  std::size_t stream = 1;
  for (const auto& [data, status] : {std::pair{"\1\0\0\0\0"s, "12"},
                                     {"\0\x7f\0\0\0"s, "3"},
                                     {"\0\0\0\0\2\x0a\x09"s, "3"},
                                     {"\0\0\0\0\2\x08\x01"s, "3"},
                                     {"\0\0\0\0\2\x0a"s, "13"}}) {
    peer_.client.Send(GrpcHead(stream, "/etcdserverpb.KV/Range") +
                      GrpcFrame(FrameType::kData, 1, stream, data));
    EXPECT_EQ(peer_.StatusOf(stream), status) << stream;
    stream += 2;
  }
  peer_.client.Send(GrpcHead(23, kLock) + GrpcFrame(FrameType::kData, 0, 23, "\0\0"s));
  rig_.Advance(seconds{11});
  EXPECT_EQ(peer_.StatusOf(23), "14");
  EXPECT_EQ(rig_.server.connections(), 1U);
}

TEST_F(GrpcTest, RefusesAndLogsACallThatIsNotOffered) {
  EXPECT_EQ(peer_.StatusOf(peer_.Begin("/etcdserverpb.KV/Compact", NoFields{})), "12");
  EXPECT_EQ(peer_.StatusOf(peer_.Begin("/v3/kv/range", NoFields{})), "12");
  EXPECT_EQ(rig_.warnings.size(), 2U);
  EXPECT_EQ(rig_.Ask("POST", "/etcdserverpb.KV/Range").status, 404);
}

TEST_F(GrpcTest, RefusesTransactionsThatAreNestedTooDeeply) {
  TxnRequest txn;
  for (int i = 0; i < kNestingMax; ++i)
    txn = {.success = {{.txn = std::make_shared<TxnRequest>(txn)}}};
  EXPECT_EQ(peer_.StatusOf(peer_.Begin("/etcdserverpb.KV/Txn", txn)), "3");
}

TEST(GrpcBoundsTest, RefusesCallsForWhichThereIsNoMemory) {
  http::HttpRig rig({.mounts = http::AllMounts(), .limits = {.shared_bytes_max = 8192}});
  Peer peer(rig);
  std::size_t stream = 0;
  for (int i = 0; i < 20; ++i) stream = peer.Begin(kLock, LockRequest{"a"});
  EXPECT_EQ(peer.StatusOf(stream), "8");
  Peer other(rig);
  EXPECT_EQ(other.StatusOf(other.Begin(kLock, LockRequest{"b"})), "0");
}

}  // namespace lockservice::doors::etcd::grpc_test
