#include "sim/groups/bulk_transfer.h"

namespace paxos::sim::detail {

BulkTransfer::BulkTransfer(EventQueue& queue, const Options& options, TrunkEnd& dialer,
                           TrunkSite& listener)
    : queue_(queue), options_(options) {
  listener.listeners[options.cluster] = [this](NodeId /*from*/, TrunkChannel channel) {
    Adopt(Multiplexer::Side::kListener, channel);
  };
  if (const auto channel = dialer.Open(options.cluster))
    Adopt(Multiplexer::Side::kDialer, *channel);
}

void BulkTransfer::Finish() {
  is_finished_ = true;
  Wake();
}

void BulkTransfer::Adopt(Multiplexer::Side side, TrunkChannel channel) {
  (side == options_.writer ? writer_ : reader_) = channel;
  channel.end->Watch(channel.id, [this] { Wake(); });
  Wake();
}

void BulkTransfer::Wake() {
  queue_.After({}, [this] {
    if (writer_) Write();
    if (reader_ && (is_finished_ || !options_.reader_hangs)) Read();
  });
}

void BulkTransfer::Write() {
  const auto [end, id] = *writer_;
  if (is_finished_) {
    end->Close(id);
    writer_.reset();
  } else if (end->unsent(id) < options_.write_bytes) {
    std::string bytes;
    while (bytes.size() < options_.write_bytes) bytes += std::to_string(random_.Next());
    end->Write(id, bytes);
  }
}

void BulkTransfer::Read() {
  const Multiplexer::Input input = reader_->end->Read(reader_->id);
  received_ += input.bytes.size();
  if (input.end == ChannelEnd::kNone) return;
  reader_->end->Close(reader_->id);
  reader_.reset();
}

}  // namespace paxos::sim::detail
