// Damage to files.
#pragma once

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

namespace paxos::storage::spoiling {

inline std::string BytesOf(const std::filesystem::path& file) {
  std::ostringstream bytes;
  bytes << std::ifstream(file, std::ios::binary).rdbuf();
  return bytes.str();
}

inline void Overwrite(const std::filesystem::path& file, std::size_t at, const std::string& bytes) {
  std::fstream stream(file, std::ios::in | std::ios::out | std::ios::binary);
  stream.seekp(static_cast<std::streamoff>(at));
  stream << bytes;
}

inline void FlipBit(const std::filesystem::path& file, std::size_t byte) {
  Overwrite(file, byte, {static_cast<char>(BytesOf(file).at(byte) ^ (1 << (byte % 8)))});
}

}  // namespace paxos::storage::spoiling
