#include "net/compat/asio_guest.h"

namespace paxos::net {

AsioGuest::AsioGuest(const Poller& poller)
    : io_(BOOST_ASIO_CONCURRENCY_HINT_1),
      work_(boost::asio::make_work_guard(io_)),
      poller_(io_, poller.fd()) {}

// Not ours to close.
AsioGuest::~AsioGuest() { poller_.release(); }

void AsioGuest::WaitForPoller() {
  if (is_waiting_) return;
  is_waiting_ = true;
  poller_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                     [this](const boost::system::error_code& /*error*/) { is_waiting_ = false; });
}

void AsioGuest::Run(Poller::Wait wait, std::size_t handlers_max) {
  WaitForPoller();
  if (wait == Poller::Wait::kUntilReady) io_.run_one();
  for (std::size_t handlers = 1; handlers < handlers_max; ++handlers) {
    if (io_.poll_one() == 0) break;
  }
}

}  // namespace paxos::net
