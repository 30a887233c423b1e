// A client of the Redis door without a socket: a ClientConnection on a stream in memory.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lockservice/doors/redis/wire/client_connection.h"
#include "tests/lockservice/doors/manual_platform.h"
#include "tests/lockservice/doors/memory_stream.h"
#include "tests/lockservice/doors/table_gateway.h"

namespace lockservice::doors::redis {

// An inline EVALSHA of a script that has this procedure.
inline std::string CallOf(Procedure procedure, const std::string& call) {
  for (const auto scripts : {ReleasedScripts(), RedissonScripts()}) {
    for (const ReleasedScript& each : scripts) {
      if (each.script.procedure == procedure)
        return "EVALSHA " + std::string(each.sha1) + " " + call;
    }
  }
  return "";
}

class FakeClient {
 public:
  // `table` delivers what the gateway of `commons` is asked.
  FakeClient(Commons& commons, TableGateway& table)
      : connection(commons, stream, 7 + std::ssize(commons.clients), [this] { is_gone = true; }),
        table_(table) {}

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

  bool is_gone = false;  // its door would have destroyed it
  MemoryStream stream;
  ClientConnection connection;

 private:
  TableGateway& table_;
};

}  // namespace lockservice::doors::redis
