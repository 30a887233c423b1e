// A fuzz target: code that takes bytes from outside, and inputs that lead deep into it. A target
// fails by a crash, a sanitizer's report, a failed check, or too much time or memory.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace fuzz {

using Seeds = std::vector<std::string>;

struct Target {
  std::string name{};
  std::function<void(std::string_view)> run{};
  std::function<Seeds()> seeds{};
};

std::vector<Target> WireTargets();     // wire.cc
std::vector<Target> FileTargets();     // files.cc
std::vector<Target> TextTargets();     // texts.cc
std::vector<Target> MachineTargets();  // machine.cc
std::vector<Target> ServiceTargets();  // service.cc
std::vector<Target> CoreTargets();     // core.cc
std::vector<Target> DoorTargets();     // doors.cc
std::vector<Target> SqliteTargets();   // sqlite.cc

// Takes an input apart from its front. Behind its end come zeros and empty pieces.
class Input {
 public:
  explicit Input(std::string_view bytes) : rest_(bytes) {}
  [[nodiscard]] bool empty() const { return rest_.empty(); }
  std::uint8_t Byte() {
    const std::string_view byte = Take(1);
    return byte.empty() ? 0 : static_cast<std::uint8_t>(byte.front());
  }
  std::string_view Take(std::size_t most) {
    const std::string_view piece = rest_.substr(0, most);
    rest_.remove_prefix(piece.size());
    return piece;
  }
  std::string_view Rest() { return Take(rest_.size()); }

 private:
  std::string_view rest_;
};

// The bytes of a file of the tree, and those that its golden files (*.hex) in `folder` spell.
std::string ReadTreeFile(const std::string& path);
Seeds GoldenBytes(const std::string& folder);
// The path of a file in memory with these bytes. The next call replaces them.
std::string FileWith(std::string_view bytes);

}  // namespace fuzz
