// The VFS under an SqliteState [K4]. It verifies each page that SQLite reads, owns its clock, and
// keeps its temporary files beside the database.
//
// A page of the database ends in four reserved bytes, so other programs still read the file. They
// hold the CRC-32C of the rest, seeded with the page's number, little endian. So a blank or
// misplaced page fails too. A page in the WAL has the checksum of its frame, which SQLite itself
// looks at only in a recovery.
//
// From 3.45 on, SQLite reads long values past its cache, in parts of pages. So the length of a read
// says nothing about the size of a page. The whole page is read and verified for each part.
#pragma once

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "paxos/codec/crc32c.h"
#include "paxos/time.h"

namespace paxos::storage::detail {

inline constexpr int kPageChecksumBytes = 4;

// For any error of a file in which a statement sorts. At SQLITE_IOERR or SQLITE_FULL, SQLite would
// roll back the open transaction, also for a question [K3].
inline constexpr int kTemporaryFileFails = SQLITE_CANTOPEN_NOTEMPDIR;

inline std::uint32_t BigEndianAt(const char* bytes) {
  std::uint32_t number = 0;
  for (int i = 0; i < 4; ++i) number = number << 8U | static_cast<std::uint8_t>(bytes[i]);
  return number;
}

// What the page at byte `offset` of the database must end in.
inline std::string PageChecksum(std::string_view page, std::uint64_t offset) {
  std::uint32_t sum = Crc32c(page.substr(0, page.size() - kPageChecksumBytes),
                             static_cast<std::uint32_t>(offset / page.size() + 1));
  std::string bytes;
  for (; bytes.size() < kPageChecksumBytes; sum >>= 8U) bytes += static_cast<char>(sum);
  return bytes;
}

// As "The WAL file format" of SQLite has it: a frame's checksum goes on from that of the frame
// before it, or of the WAL's header. Each stands in the last 8 bytes of its header.
struct WalChecksum {
  static constexpr int kWalHeaderBytes = 32;
  static constexpr int kFrameHeaderBytes = 24;

  static WalChecksum At(const char* bytes) { return {BigEndianAt(bytes), BigEndianAt(bytes + 4)}; }
  void Add(std::string_view bytes) {
    WalChecksum sum = *this;  // in registers
    for (const char *at = bytes.data(), *end = at + bytes.size(); at < end; at += 8) {
      std::array<std::uint32_t, 2> words{};
      std::memcpy(words.data(), at, sizeof words);
      sum.first += words[0] + sum.second;
      sum.second += words[1] + sum.first;
    }
    *this = sum;
  }
  // False: the frame is damaged.
  bool AddFrame(const char* header, std::string_view page) {
    Add({header, 8});
    Add(page);
    return BigEndianAt(header) != 0 && *this == At(header + 16);
  }
  friend bool operator==(const WalChecksum&, const WalChecksum&) = default;

  std::uint32_t first = 0;
  std::uint32_t second = 0;
};

// The frames that an open transaction has written because its pages outgrew the cache. SQLite
// overwrites them, and computes their checksums only at the commit, from what it reads back. Until
// then their checksums are kept here, in 8 bytes for each frame.
class SpilledFrames {
 public:
  explicit SpilledFrames(int page_bytes) : frame_bytes_(kHeader + page_bytes) {}

  // SQLite writes a frame's header and its page separately.
  void OnWrite(std::string_view bytes, std::int64_t offset) {
    if (offset < WalChecksum::kWalHeaderBytes) return;
    if (sums_.empty()) first_ = offset;
    if (offset == first_ + std::ssize(sums_) * frame_bytes_) sums_.emplace_back();
    if (!Has(offset)) return;
    Sums& sums = sums_[IndexOf(offset)];
    if (std::ssize(bytes) == kHeader) sums.header = Crc32c(bytes.substr(0, kPageNumbersBytes));
    if (std::ssize(bytes) == frame_bytes_ - kHeader) sums.page = Crc32c(bytes);
  }

  [[nodiscard]] bool Has(std::int64_t offset) const {
    return offset >= first_ && IndexOf(offset) < sums_.size();
  }
  // `frame` is a header and a page, read at an offset for which Has is true.
  [[nodiscard]] bool IsWhole(std::string_view frame, std::int64_t offset) const {
    const Sums& sums = sums_[IndexOf(offset)];
    return sums.header == Crc32c(frame.substr(0, kPageNumbersBytes)) &&
           sums.page == Crc32c(frame.substr(kHeader));
  }

 private:
  static constexpr int kHeader = WalChecksum::kFrameHeaderBytes;
  static constexpr std::size_t kPageNumbersBytes = 8;  // the commit replaces the header's rest

  struct Sums {
    std::uint32_t header = 0;
    std::uint32_t page = 0;
  };

  [[nodiscard]] std::size_t IndexOf(std::int64_t offset) const {
    return static_cast<std::size_t>((offset - first_) / frame_bytes_);
  }

  std::int64_t frame_bytes_;
  std::int64_t first_ = 0;  // the offset of the first frame
  std::vector<Sums> sums_;
};

// What a connection and the VFS tell each other.
struct PageReads {
  bool has_checksums = false;
  // A transaction may read pages after these before it has written them.
  std::int64_t committed_pages = INT64_MAX;
  std::vector<bool> written_since{};       // to the file, for each page after the committed pages
  int page_bytes = 0;                      // 0 until the first page is read or written
  std::optional<SpilledFrames> spilled{};  // from a migration until its commit
  bool has_met_damage = false;
  bool has_read_wal = false;
};

// Each connection has its own, which must outlive it.
class CheckedVfs : private sqlite3_vfs {
 public:
  explicit CheckedVfs(const std::string& database) : sqlite3_vfs(Methods()) {
    static std::atomic<std::uint64_t> count = 0;
    const std::string number = std::to_string(++count);
    const std::filesystem::path directory = std::filesystem::path(database).parent_path();
    name_ = "quorate-" + number;
    // The process may be unable to write anywhere else. SQLite wants two zeros after a name.
    if (!directory.empty() && std::getenv("SQLITE_TMPDIR") == nullptr)
      temporary_path_ = (directory / ("temporary-" + number)).string() + '\0';
    zName = name_.c_str();
    sqlite3_vfs_register(this, 0);  // or opening fails
  }
  ~CheckedVfs() { sqlite3_vfs_unregister(this); }
  CheckedVfs(const CheckedVfs&) = delete;
  CheckedVfs& operator=(const CheckedVfs&) = delete;

  [[nodiscard]] const char* name() const { return zName; }

  // What 'now' is. Without a clock it is the start of 1970.
  void SetClock(std::function<TimeOfDay()> clock) { clock_ = std::move(clock); }
  static TimeOfDay SystemTime() {
    sqlite3_int64 julian_milliseconds = kUnixEpoch;
    System()->xCurrentTimeInt64(System(), &julian_milliseconds);
    return TimeOfDay{std::chrono::milliseconds{julian_milliseconds - kUnixEpoch}};
  }

  // `connection` was opened on this VFS.
  static PageReads& ReadsOf(sqlite3* connection) {
    File* file = nullptr;
    sqlite3_file_control(connection, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    return file->reads;
  }

 private:
  static constexpr sqlite3_int64 kUnixEpoch = 210'866'760'000'000;

  // The system's file follows it in memory.
  struct alignas(8) File : sqlite3_file {
    File* database;  // of a WAL; null in the database itself
    PageReads reads;
    bool is_temporary;
  };
  static sqlite3_file* Inner(sqlite3_file* file) { return static_cast<File*>(file) + 1; }

  static sqlite3_vfs* System() {
    static sqlite3_vfs* const system = sqlite3_vfs_find(nullptr);
    return system;
  }

  static const sqlite3_vfs& Methods() {
    static const sqlite3_vfs methods = [] {
      sqlite3_vfs vfs = *System();
      vfs.szOsFile += static_cast<int>(sizeof(File));
      vfs.xOpen = Open;
      vfs.xCurrentTimeInt64 = Now;
      return vfs;
    }();
    return methods;
  }

  static int Now(sqlite3_vfs* self, sqlite3_int64* julian_milliseconds) {
    const TimeOfDay now = static_cast<CheckedVfs*>(self)->clock_();
    *julian_milliseconds = kUnixEpoch + now.time_since_epoch() / std::chrono::milliseconds{1};
    return SQLITE_OK;
  }

  // A temporary file comes without a name. The system's VFS removes the name as soon as the file is
  // open, so one name serves all files, also those of the threads that sort.
  int OpenInSystem(const char* name, sqlite3_file* file, int flags, int* opened_as) {
    if (name != nullptr || temporary_path_.empty())
      return System()->xOpen(System(), name, file, flags, opened_as);
    const std::lock_guard lock(temporary_mutex_);
    return System()->xOpen(System(), temporary_path_.c_str(), file, flags, opened_as);
  }

  template <auto kMethod, class Returned, class... Arguments>
  static Returned Pass(sqlite3_file* file, Arguments... arguments) {
    return (Inner(file)->pMethods->*kMethod)(Inner(file), arguments...);
  }

  static int Open(sqlite3_vfs* self, const char* name, sqlite3_file* file, int flags,
                  int* opened_as) {
    using Io = sqlite3_io_methods;
    // Version 2 maps no file, so each page passes through Read.
    static const Io methods{2,
                            Close,
                            Read,
                            Write,
                            Pass<&Io::xTruncate>,
                            Pass<&Io::xSync>,
                            Pass<&Io::xFileSize>,
                            Pass<&Io::xLock>,
                            Pass<&Io::xUnlock>,
                            Pass<&Io::xCheckReservedLock>,
                            Pass<&Io::xFileControl>,
                            Pass<&Io::xSectorSize>,
                            Pass<&Io::xDeviceCharacteristics>,
                            Pass<&Io::xShmMap>,
                            Pass<&Io::xShmLock>,
                            Pass<&Io::xShmBarrier>,
                            Pass<&Io::xShmUnmap>,
                            nullptr,
                            nullptr};
    auto& vfs = *static_cast<CheckedVfs*>(self);
    const bool is_temporary = (flags & (SQLITE_OPEN_TEMP_JOURNAL | SQLITE_OPEN_TRANSIENT_DB)) != 0;
    if (!is_temporary && (flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)) == 0)
      return vfs.OpenInSystem(name, file, flags, opened_as);
    const int code = vfs.OpenInSystem(name, Inner(file), flags, opened_as);
    sqlite3_file* const database =
        (flags & SQLITE_OPEN_WAL) != 0 ? sqlite3_database_file_object(name) : nullptr;
    new (file) File{{Inner(file)->pMethods != nullptr ? &methods : nullptr},
                    static_cast<File*>(database),
                    {},
                    is_temporary};
    return is_temporary && code != SQLITE_OK ? kTemporaryFileFails : code;
  }

  static int Close(sqlite3_file* file) {
    const int code = Inner(file)->pMethods->xClose(Inner(file));
    std::destroy_at(&static_cast<File*>(file)->reads);
    return code;
  }

  static bool IsPageSize(int size) {
    return size >= 512 && std::has_single_bit(static_cast<unsigned>(size));
  }

  static int Read(sqlite3_file* opened, void* into, int size, sqlite3_int64 offset) {
    auto* const file = static_cast<File*>(opened);
    auto* const bytes = static_cast<char*>(into);
    PageReads& reads = file->database != nullptr ? file->database->reads : file->reads;
    // A connection begins with page 1, from either file, and reads that page only whole.
    if (IsPageSize(size) && (reads.page_bytes == 0 || offset == 0)) reads.page_bytes = size;
    const int code = file->database != nullptr
                         ? ReadWal(Inner(file), reads, bytes, size, offset)
                         : ReadDatabase(Inner(file), reads, bytes, size, offset);
    if (file->is_temporary && code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ)
      return kTemporaryFileFails;
    reads.has_met_damage |= code == SQLITE_IOERR_DATA || code == SQLITE_IOERR_CORRUPTFS;
    return code;
  }

  static int ReadDatabase(sqlite3_file* file, const PageReads& reads, char* bytes, int size,
                          sqlite3_int64 offset) {
    // SQLite looks at the header before it has a lock, and reads it again as a part of page 1.
    constexpr int kHeaderBytes = 100;
    if (!reads.has_checksums || offset + size <= kHeaderBytes)
      return file->pMethods->xRead(file, bytes, size, offset);
    if (reads.page_bytes == 0) return SQLITE_IOERR_READ;
    if (size == reads.page_bytes && offset % size == 0) return ReadPage(file, reads, bytes, offset);
    std::string page(static_cast<std::size_t>(reads.page_bytes), '\0');
    for (sqlite3_int64 done = 0; done < size;) {
      const sqlite3_int64 skipped = (offset + done) % reads.page_bytes;
      const int code = ReadPage(file, reads, page.data(), offset + done - skipped);
      if (code != SQLITE_OK) return code;
      const sqlite3_int64 count = std::min(size - done, reads.page_bytes - skipped);
      std::copy_n(page.data() + skipped, count, bytes + done);
      done += count;
    }
    return SQLITE_OK;
  }

  // A page that nobody has written yet reads as zeros.
  static int ReadPage(sqlite3_file* file, const PageReads& reads, char* bytes,
                      sqlite3_int64 offset) {
    const int code = file->pMethods->xRead(file, bytes, reads.page_bytes, offset);
    if (code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ) return code;
    const std::string_view page(bytes, static_cast<std::size_t>(reads.page_bytes));
    if (page.ends_with(PageChecksum(page, static_cast<std::uint64_t>(offset)))) return SQLITE_OK;
    const std::int64_t after = offset / reads.page_bytes - reads.committed_pages;
    if (after < 0 || (after < std::ssize(reads.written_since) &&
                      reads.written_since[static_cast<std::size_t>(after)]))
      return SQLITE_IOERR_DATA;
    std::fill_n(bytes, reads.page_bytes, '\0');
    return SQLITE_OK;
  }

  static int Write(sqlite3_file* file, const void* bytes, int size, sqlite3_int64 offset) {
    if (File* database = static_cast<File*>(file)->database; database && database->reads.spilled) {
      database->reads.spilled->OnWrite(
          {static_cast<const char*>(bytes), static_cast<std::size_t>(size)}, offset);
    }
    PageReads& reads = static_cast<File*>(file)->reads;
    if (!reads.has_checksums || !IsPageSize(size)) {
      const int code = Inner(file)->pMethods->xWrite(Inner(file), bytes, size, offset);
      return static_cast<File*>(file)->is_temporary && code != SQLITE_OK ? kTemporaryFileFails
                                                                         : code;
    }
    reads.page_bytes = size;
    if (offset / size >= reads.committed_pages) {
      const auto after = static_cast<std::size_t>(offset / size - reads.committed_pages);
      if (after >= reads.written_since.size()) reads.written_since.resize(after + 1);
      reads.written_since[after] = true;
    }
    constexpr std::size_t kReservedBytesAt = 20;
    std::string page(static_cast<const char*>(bytes), static_cast<std::size_t>(size));
    if (offset == 0 && page[kReservedBytesAt] != kPageChecksumBytes) return SQLITE_IOERR_WRITE;
    PageChecksum(page, static_cast<std::uint64_t>(offset))
        .copy(&page[page.size() - kPageChecksumBytes], kPageChecksumBytes);
    return Inner(file)->pMethods->xWrite(Inner(file), page.data(), size, offset);
  }

  static int ReadWal(sqlite3_file* wal, PageReads& reads, char* bytes, int size,
                     sqlite3_int64 offset) {
    constexpr int kHeader = WalChecksum::kFrameHeaderBytes;
    const sqlite3_int64 skipped =
        (offset - WalChecksum::kWalHeaderBytes) % (kHeader + reads.page_bytes) - kHeader;
    if (reads.spilled && reads.spilled->Has(offset)) {
      if (skipped + size > reads.page_bytes) return SQLITE_IOERR_READ;
      const int frame_bytes = kHeader + reads.page_bytes;
      std::string frame(static_cast<std::size_t>(frame_bytes), '\0');
      const int code =
          wal->pMethods->xRead(wal, frame.data(), frame_bytes, offset - skipped - kHeader);
      if (code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ) return code;
      std::copy_n(frame.data() + kHeader + skipped, size, bytes);
      return reads.spilled->IsWhole(frame, offset) ? SQLITE_OK : SQLITE_IOERR_DATA;
    }
    // A recovery reads each frame together with its header, and verifies it.
    if (size != reads.page_bytes && skipped < 0)
      return wal->pMethods->xRead(wal, bytes, size, offset);
    reads.has_read_wal = true;
    if (size == reads.page_bytes) return ReadFrame(wal, bytes, size, offset);
    if (skipped + size > reads.page_bytes) return SQLITE_IOERR_READ;
    std::string page(static_cast<std::size_t>(reads.page_bytes), '\0');
    const int code = ReadFrame(wal, page.data(), reads.page_bytes, offset - skipped);
    std::copy_n(page.data() + skipped, size, bytes);
    return code;
  }

  // With the checksum before it, since copying one page more is cheaper than a second system call.
  static int ReadFrame(sqlite3_file* wal, void* page, int size, sqlite3_int64 offset) {
    constexpr int kHeader = WalChecksum::kFrameHeaderBytes;
    const bool is_first = offset == WalChecksum::kWalHeaderBytes + kHeader;
    const int before = 8 + (is_first ? 0 : size) + kHeader;
    std::string bytes(static_cast<std::size_t>(before + size), '\0');
    const int code = wal->pMethods->xRead(wal, bytes.data(), before + size, offset - before);
    if (code != SQLITE_OK) return code == SQLITE_IOERR_SHORT_READ ? SQLITE_IOERR_DATA : code;
    const std::string_view read(bytes.data() + before, static_cast<std::size_t>(size));
    read.copy(static_cast<char*>(page), read.size());
    return WalChecksum::At(bytes.data()).AddFrame(read.data() - kHeader, read) ? SQLITE_OK
                                                                               : SQLITE_IOERR_DATA;
  }

  std::string name_;
  std::string temporary_path_;  // empty: SQLite chooses
  std::mutex temporary_mutex_;
  std::function<TimeOfDay()> clock_ = [] { return TimeOfDay{}; };
};

}  // namespace paxos::storage::detail
