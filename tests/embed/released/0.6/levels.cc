// The upgrade of a typed machine in docs/embed/guide.md of release 0.6, on a lone server.
//
//   levels 1 DIR SERVER    founds it with the first program, adds 5, and prints the sum
//   levels 2 DIR           goes on with the second: adds 2 times 3, resets, and adds 1
#include <iostream>

#include "quorate/service.h"
#include "quorate/typed.h"

namespace first {

struct Add {
  int amount = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& amount; }
};
struct Sum {
  int sum = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& sum; }
};
struct Counter {
  using Call = Add;
  Sum Apply(const Add& add) { return {sum += add.amount}; }
  void serialize(auto& archive, unsigned /*version*/) { archive& sum& last; }
  int sum = 0;
  std::optional<std::variant<int, std::string>> last = "none";
};

}  // namespace first
namespace second {

struct Add {
  int amount = 0;
  int times = 1;
  void serialize(auto& archive, unsigned version) {
    archive& amount;
    if (version >= 1) archive& times;
  }
};
struct Sum {
  int sum = 0;
  int calls = 0;
  void serialize(auto& archive, unsigned version) {
    archive& sum;
    if (version >= 1) archive& calls;
  }
};
struct Reset {
  static constexpr std::uint32_t kLevel = 2;
  void serialize(auto& /*archive*/, unsigned /*version*/) {}
};
struct Counter {
  static constexpr std::uint32_t kLevel = 2;
  using Call = std::variant<Add, Reset>;
  Sum Apply(const Add& add) { return {sum += add.amount * add.times, ++calls}; }
  void Apply(const Reset& /*reset*/) { sum = 0; }
  void serialize(auto& archive, unsigned version) {
    archive& sum& last;
    if (version >= 1) archive& calls;
  }
  int sum = 0;
  std::optional<std::variant<int, std::string>> last;
  int calls = 0;
};

}  // namespace second

BOOST_CLASS_VERSION(second::Add, 1)
BOOST_CLASS_VERSION(second::Sum, 1)
BOOST_CLASS_VERSION(second::Counter, 1)

using quorate::Service, quorate::Typed, quorate::TypedClient;

auto Must(auto result) {
  if (!result) throw std::runtime_error(result.error().message());
  return *std::move(result);
}

int main(int argc, char** argv) try {
  if (argc < 3) return 64;
  const quorate::ServiceOptions options{.directory = argv[2],
                                        .call_timeout = std::chrono::minutes{1}};
  if (argc == 4) {
    if (!Service::Init(options, {"counter", "a", {argv[3]}}).ok()) return 1;
    const auto service = Must(Service::Start(options, std::make_unique<Typed<first::Counter>>()));
    std::cout << Must(TypedClient<first::Counter>(*service).Call(first::Add{5}).get()).sum << "\n";
    return 0;
  }
  const auto service = Must(Service::Start(options, std::make_unique<Typed<second::Counter>>()));
  while (Must(service->AskForMembers().get()).levels.machine < 2) {
  }
  const TypedClient<second::Counter> counter(*service);
  std::cout << Must(counter.Call(second::Add{2, 3}).get()).sum << "\n";
  Must(counter.Call(second::Reset{}).get());
  std::cout << Must(counter.Call(second::Add{1}).get()).sum << "\n";
} catch (const std::exception& error) {
  std::cerr << "levels: " << error.what() << "\n";
  return 1;
}
