// Damage to files.
#pragma once

#include <filesystem>
#include <fstream>
#include <map>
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

// What a process that is killed now would leave, if two such readings are equal.
using Files = std::map<std::filesystem::path, std::string>;
inline Files FilesIn(const std::filesystem::path& folder) {
  Files files;
  for (const auto& each : std::filesystem::recursive_directory_iterator(folder))
    if (each.is_regular_file()) files[each.path()] = BytesOf(each.path());
  return files;
}

inline void PutBack(const std::filesystem::path& folder, const Files& files) {
  std::filesystem::remove_all(folder);
  for (const auto& [path, bytes] : files) {
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << bytes;
  }
}

}  // namespace paxos::storage::spoiling
