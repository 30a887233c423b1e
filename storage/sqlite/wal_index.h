// What SQLite's index in the file `-shm` says of the WAL. See "The WAL-Index Header" in its manual.
#pragma once

#include <sqlite3.h>

#include <array>
#include <cstdint>
#include <cstring>
#include <string>

namespace paxos::storage::detail {

struct WalIndex {
  // It has no frames and no salt while another connection writes it.
  static WalIndex Of(sqlite3* connection) {
    constexpr int kRegionBytes = 32768;
    sqlite3_file* file = nullptr;
    volatile void* region = nullptr;
    sqlite3_file_control(connection, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    file->pMethods->xShmMap(file, 0, kRegionBytes, 0, &region);
    if (region == nullptr) return {};
    // SQLite writes the second copy of the header first.
    std::array<std::array<std::uint32_t, 12>, 2> copies{};
    const auto* next = static_cast<volatile std::uint32_t*>(region);
    for (auto& copy : copies) {
      for (std::uint32_t& word : copy) word = *next++;
      file->pMethods->xShmBarrier(file);
    }
    if (copies[0] != copies[1]) return {};
    std::string salt(8, '\0');
    std::memcpy(salt.data(), &copies[0][8], salt.size());
    return {copies[0][4], salt};
  }

  std::uint32_t frames = 0;  // that are committed
  std::string salt{};        // in the WAL's header and in each frame, until the WAL begins anew
};

}  // namespace paxos::storage::detail
