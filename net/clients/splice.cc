#include "net/clients/splice.h"

#include <utility>

namespace paxos::net::detail {
namespace {

// For one read, and for what may wait before the next one. There may be thousands of splices.
constexpr std::size_t kSplicedBytesMax = 2 * kLongQueueBytes;

// The client's own TCP probes end here, so the path to the server is probed in its place.
constexpr StreamOptions kToServer{.unacknowledged_max = std::chrono::seconds{5},
                                  .probe_after = std::chrono::seconds{1}};

}  // namespace

Splice::Splice(Runtime& runtime, std::array<AcceptedSocket, 2> sockets,
               std::function<void()> on_end)
    : on_end_(std::move(on_end)) {
  for (std::size_t i = 0; i < sides_.size(); ++i) {
    Side& side = sides_.at(i);
    side.splice = this;
    side.own = SocketStream::Open(runtime, sockets.at(i).fd, i == 0 ? StreamOptions{} : kToServer);
    side.own->SetHandler(side);
    side.own->LimitReads(kSplicedBytesMax);
    if (sockets.at(i).on_closed) side.own->OnSocketClosed(std::move(sockets.at(i).on_closed));
    sides_.at(1 - i).other = side.own.get();
  }
}

Splice::~Splice() {
  for (Side& side : sides_) side.own->Abandon();
}

void Splice::Side::OnBytes(std::string_view bytes) {
  other->Send(bytes);
  other->Flush();
  if (other->queued_bytes() >= kSplicedBytesMax) own->PauseReading();
}

void Splice::Side::OnClosed(const Status& why) {
  other->CloseAfterFlush(why);
  if (const std::function<void()> on_end = std::exchange(splice->on_end_, nullptr)) on_end();
}

}  // namespace paxos::net::detail
