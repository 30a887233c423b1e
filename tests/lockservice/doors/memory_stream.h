// A stream without a socket. The test calls its handler, and looks at its queue.
#pragma once

#include <optional>
#include <string>

#include "net/streams/stream.h"

namespace lockservice::doors {

class MemoryStream final : public paxos::net::Stream {
 public:
  void SetHandler(paxos::net::StreamHandler& /*handler*/) override {}
  std::string* BeginSend() override { return is_closed ? nullptr : &queue; }
  void PauseReading() override { is_paused = true; }
  void ResumeReading() override { is_paused = false; }
  void Close(paxos::Status /*why*/) override { is_closed = true; }
  void CloseAfterFlush(paxos::Status /*why*/) override { is_closed = true; }
  [[nodiscard]] bool is_open() const override { return !is_closed; }
  [[nodiscard]] std::size_t queued_bytes() const override { return queue.size(); }
  [[nodiscard]] const std::string& remote() const override { return address; }
  [[nodiscard]] bool is_encrypted() const override { return certificate.has_value(); }
  [[nodiscard]] std::optional<paxos::net::Certified> certified() const override {
    return certificate;
  }

  std::string queue{};
  std::string address = "127.0.0.1:40312";
  std::optional<paxos::net::Certified> certificate{};
  bool is_paused = false;
  bool is_closed = false;
};

}  // namespace lockservice::doors
