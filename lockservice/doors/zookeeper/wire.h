// ZooKeeper's protocol. Numbers are big-endian, and a text or a list begins with its length as an
// int, where -1 means null. Each frame is such a text.
//
//   first request   version | last zxid seen | timeout | session | password | [read-only]
//   first reply     version | timeout | session | password | [read-only]
//   request         xid | opcode | its fields
//   reply           xid | zxid | code | its fields, if the code is 0
#pragma once

#include <boost/endian/conversion.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "quorate/result.h"

namespace lockservice::doors::zookeeper {

enum class Op : std::int32_t {
  kClose = -11,
  kError = -1,  // in the reply to a multi
  kCreate = 1,
  kDelete = 2,
  kExists = 3,
  kGetData = 4,
  kSetData = 5,
  kGetAcl = 6,
  kSetAcl = 7,
  kGetChildren = 8,
  kSync = 9,
  kPing = 11,
  kGetChildren2 = 12,
  kCheck = 13,
  kMulti = 14,
  kCreate2 = 15,
  kCheckWatches = 17,
  kRemoveWatches = 18,
  kCreateContainer = 19,
  kMultiRead = 22,
  kAuth = 100,
  kSetWatches = 101,
  kGetEphemerals = 103,
  kCountDescendants = 104,
  kSetWatches2 = 105,
  kAddWatch = 106,
  kWhoAmI = 107,
};

// Only codes that all clients know: kazoo drops its connection at another one.
enum class Code : std::int32_t {
  kOk = 0,
  kSystemError = -1,
  kRolledBack = -2,
  kMalformed = -5,
  kUnimplemented = -6,
  kTryAgain = -7,
  kBadArguments = -8,
  kNoNode = -101,
  kNoAuth = -102,
  kBadVersion = -103,
  kNoChildrenForEphemerals = -108,
  kNodeExists = -110,
  kNotEmpty = -111,
  kInvalidAcl = -114,
  kAuthFailed = -115,
  kNoWatcher = -121,
};

// A reply has no room for words, so `why` goes to the log. It never quotes a path.
struct Verdict {
  Code code = Code::kOk;
  std::string why{};
  [[nodiscard]] bool ok() const { return code == Code::kOk; }
};
// Of a refusal by the gateway after which nothing was done.
Verdict VerdictOf(const paxos::Status& why);
inline Verdict Malformed() { return {Code::kMalformed, "a request was cut short"}; }

enum class EventType : std::int32_t { kCreated = 1, kDeleted, kDataChanged, kChildrenChanged };

inline constexpr std::int32_t kNotificationXid = -1;
inline constexpr std::int32_t kAnyVersion = -1;
inline constexpr std::int32_t kAllPermissions = 31;

// Behind the end of its bytes it gives zeros and is no longer ok.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : rest_(bytes) {}

  std::int32_t Int() { return Number<std::int32_t>(); }
  std::int64_t Long() { return Number<std::int64_t>(); }
  bool Bool() { return Number<std::uint8_t>() != 0; }
  std::optional<std::string_view> Nullable();
  std::string_view Text() { return Nullable().value_or(""); }
  // Of a list. It is at most the number of bytes that are left.
  std::size_t Count();
  [[nodiscard]] bool ok() const { return ok_; }

 private:
  std::string_view Take(std::size_t size);
  template <class T>
  T Number() {
    T number{};
    const std::string_view bytes = Take(sizeof(T));
    bytes.copy(reinterpret_cast<char*>(&number), bytes.size());
    return boost::endian::big_to_native(number);
  }

  std::string_view rest_;
  bool ok_ = true;
};

// Appends to `bytes`.
class Writer {
 public:
  explicit Writer(std::string& bytes) : bytes_(bytes) {}

  // Enums too. A counter that has outgrown an int wraps around, as in ZooKeeper.
  template <class T>
  Writer& Int(T number) {
    return Number(static_cast<std::int32_t>(number));
  }
  template <class T>
  Writer& Long(T number) {
    return Number(static_cast<std::int64_t>(number));
  }
  Writer& Bool(bool value) { return Number(static_cast<std::uint8_t>(value)); }
  Writer& Text(std::string_view text) { return Int(text.size()).Raw(text); }
  Writer& Raw(std::string_view bytes) {
    bytes_ += bytes;
    return *this;
  }

 private:
  template <class T>
  Writer& Number(T number) {
    boost::endian::native_to_big_inplace(number);
    return Raw({reinterpret_cast<const char*>(&number), sizeof number});
  }

  std::string& bytes_;
};

inline Writer& WriteMultiHeader(Writer& out, Op op, Code code) {
  return out.Int(op).Bool(false).Int(code);
}
inline void WriteMultiEnd(Writer& out) { out.Int(-1).Bool(true).Int(-1); }

// Reads a list of ACL entries. It must give everything to everybody, since the access file has the
// rights.
Verdict CheckAcl(Reader& in);

}  // namespace lockservice::doors::zookeeper
