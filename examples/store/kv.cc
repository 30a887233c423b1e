// The README's program: a server of the store, and its client.
#include <iostream>

#include "quorate/service.h"
#include "store.h"
using quorate::Client, quorate::Service, quorate::Typed, quorate::TypedClient;
using quorate::ErrorCode, quorate::Result, quorate::Status;

Status Run(const std::vector<std::string>& w) {
  if (w.size() > 3 && w[0] == "init")  // init DIR NAME SERVER...
    return Service::Init({.directory = w[1]}, {"kv", w[2], {w.begin() + 3, w.end()}});
  if (w.size() == 2 && w[0] == "run") {  // run DIR
    auto server = Service::Start({.directory = w[1]}, std::make_unique<Typed<Store>>());
    return server ? (*server)->Wait() : server.error();
  }
  if (w.size() < 2) return {ErrorCode::kInvalidArgument, "usage: kv ADDRESSES KEY [VALUE]"};
  auto client = Client::Make({.servers = w[0]});
  if (!client) return client.error();
  TypedClient<Store> store(**client);
  if (w.size() > 2) {
    const Result<bool> written = store.Call(Write{w[1], w[2]}).get();
    return written ? Status::Ok() : written.error();
  }
  const Result<std::string> value = store.Ask(w[1]).get();
  if (value) std::cout << *value << "\n";
  return value ? Status::Ok() : value.error();
}

int main(int argc, char** argv) {
  const Status status = Run({argv + 1, argv + argc});
  if (!status.ok()) std::cerr << status.message() << "\n";
  return status.ok() ? 0 : 1;
}
