// libFuzzer's entry points. QUORATE_FUZZ names the target; without it, the targets are listed. With
// QUORATE_FUZZ_SEEDS, the target's seeds are first written into that folder. tests/fuzz/run sets
// both.
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>

#include "paxos/check.h"
#include "test_paths.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

Target chosen;

void WriteSeeds(const Target& target, const std::string& folder) {
  std::size_t number = 0;
  for (const std::string& seed : target.seeds())
    std::ofstream(folder + "/seed-" + std::to_string(++number), std::ios::binary) << seed;
}

std::string BytesOfHex(const std::string& text) {
  std::istringstream lines(text);
  std::string bytes;
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line.starts_with('#') ? "" : line);
    for (int byte = 0; words >> std::hex >> byte;) bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace

std::string ReadTreeFile(const std::string& path) {
  const std::ifstream file(std::filesystem::path(QUORATE_SOURCE_DIR) / path, std::ios::binary);
  PAXOS_CHECK("FUZZ", file.good(), path);
  std::ostringstream bytes;
  bytes << file.rdbuf();
  return bytes.str();
}

Seeds GoldenBytes(const std::string& folder) {
  Seeds all;
  for (const auto& file : std::filesystem::directory_iterator(QUORATE_SOURCE_DIR "/" + folder))
    all.push_back(BytesOfHex(ReadTreeFile(file.path())));
  std::sort(all.begin(), all.end());
  return all;
}

std::string FileWith(std::string_view bytes) {
  static const int fd = memfd_create("input", MFD_CLOEXEC);
  PAXOS_CHECK("FUZZ", ftruncate(fd, 0) == 0 &&
                          pwrite(fd, bytes.data(), bytes.size(), 0) == std::ssize(bytes));
  return "/proc/self/fd/" + std::to_string(fd);
}

}  // namespace fuzz

extern "C" int LLVMFuzzerInitialize(int* /*argc*/, char*** /*argv*/) {
  using namespace fuzz;
  const char* name = std::getenv("QUORATE_FUZZ");
  for (const auto list : {WireTargets, FileTargets, TextTargets, MachineTargets, CoreTargets,
                          DoorTargets, SqliteTargets, ServiceTargets}) {
    for (const Target& target : list()) {
      if (name == nullptr) std::cout << target.name << std::endl;
      if (name != nullptr && target.name == name) chosen = target;
    }
  }
  if (!chosen.run) std::_Exit(name == nullptr ? 0 : 64);
  if (const char* folder = std::getenv("QUORATE_FUZZ_SEEDS")) WriteSeeds(chosen, folder);
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::chosen.run({reinterpret_cast<const char*>(data), size});
  return 0;
}
