// For programs of release 0.2: objects of Boost.Asio beside a Poller. Use Runtime::io instead.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cstddef>

#include "net/compat/poller.h"

namespace paxos::net {

class AsioGuest {
 public:
  explicit AsioGuest(const Poller& poller);
  ~AsioGuest();
  AsioGuest(const AsioGuest&) = delete;
  AsioGuest& operator=(const AsioGuest&) = delete;

  boost::asio::io_context& io() { return io_; }
  // Runs at most `handlers_max` that are ready. If there are none, it may wait for one or until
  // the poller has something.
  void Run(Poller::Wait wait, std::size_t handlers_max);

 private:
  void WaitForPoller();

  boost::asio::io_context io_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
  boost::asio::posix::stream_descriptor poller_;
  bool is_waiting_ = false;
};

}  // namespace paxos::net
