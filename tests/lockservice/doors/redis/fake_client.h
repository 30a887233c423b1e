// A client of the Redis door without a socket: a ClientConnection on a stream in memory.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lockservice/doors/redis/client_connection.h"
#include "tests/lockservice/doors/table_gateway.h"

namespace lockservice::doors::redis {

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

class FakeClient {
 public:
  // `table` delivers what the gateway of `commons` is asked.
  FakeClient(Commons& commons, TableGateway& table)
      : connection(commons, stream, 7, [] {}), table_(table) {}

  // Inline commands; returns their answers.
  std::string Ask(const std::string& lines) { return Send(lines + "\r\n"); }
  std::string AskWords(const std::vector<std::string>& words) {
    std::string bytes;
    RespWriter out(bytes, Resp::k2);
    out.Array(words.size());
    for (const std::string& word : words) out.Bulk(word);
    return Send(bytes);
  }
  std::string Send(std::string_view bytes) {
    connection.OnBytes(bytes);
    return Receive();
  }
  std::string Receive() {
    std::string answers;
    for (table_.Deliver(); !stream.queue.empty(); table_.Deliver()) {
      answers += std::exchange(stream.queue, {});
      connection.OnDrained();
    }
    return answers;
  }

  MemoryStream stream;
  ClientConnection connection;

 private:
  TableGateway& table_;
};

}  // namespace lockservice::doors::redis
