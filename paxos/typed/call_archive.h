// How the calls, replies, questions and events of typed machines become bytes. These archives take
// Boost.Serialization's spellings, but are safe for bytes from strangers: Boost's own allocate
// whatever a count says.
//
// The leaves are those of paxos/codec/archive.h. Beyond them, a float is the varint of its bits,
// arrays and tuples are their elements, and an unordered container is sorted by its elements'
// bytes. A class begins with its version: its BOOST_CLASS_VERSION, or N if it has a field that is
// Since<N + 1>. Version N is written and read only from machine level N + 1 on [U1], and only if
// the cursor allows it [U3]. So old and new programs agree on every call and reply in an upgrade.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <boost/serialization/base_object.hpp>
#include <boost/serialization/nvp.hpp>
#include <boost/serialization/split_member.hpp>
#include <boost/serialization/version.hpp>
#include <cstdint>
#include <limits>
#include <ranges>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <vector>

#include "paxos/codec/archive.h"
#include "paxos/typed/described.h"
#include "paxos/typed/shapes/cursor.h"
#include "paxos/typed/since.h"

namespace paxos {
namespace detail {

inline constexpr std::uint32_t kAnyLevel = std::numeric_limits<std::uint32_t>::max();

template <class T>
concept PlainValue = shape::Boolean<T> || shape::Integer<T> || shape::Id<T> || shape::Bytes<T> ||
    shape::Monostate<T> || shape::Duration<T> || shape::TimePoint<T>;
template <class T>
concept Floating = std::same_as<T, float> || std::same_as<T, double>;
template <class T>
using BitsOf = std::conditional_t<sizeof(T) == 4, std::uint32_t, std::uint64_t>;

template <class T>
inline constexpr bool kIsArray = std::is_array_v<T>;
template <class T, std::size_t kSize>
inline constexpr bool kIsArray<std::array<T, kSize>> = true;
template <class T>
concept TupleValue = shape::Pair<T> || shape::kIs<T, std::tuple>;
// A class with a `serialize` member is described by that, even if it looks like a container.
template <class T>
concept Collection = !member_probe::HasSerialize<T>() && requires(T & all) {
  typename T::allocator_type;
  all.clear();
  all.size();
  all.insert(all.end(), std::declval<typename T::value_type>());
};
template <class T>
struct ElementOf {
  using type = typename T::value_type;
};
template <class T>
requires requires { typename T::mapped_type; }
struct ElementOf<T> {
  using type = std::pair<typename T::key_type, typename T::mapped_type>;
};

// What both archives have in common. `kProgramLevel` is the highest level that the program knows.
template <class Archive, std::uint32_t kProgramLevel>
class CallArchive {
 public:
  template <class T>
  Archive& operator&(T&& value) {
    using Bare = std::remove_cvref_t<T>;
    if constexpr (shape::kIs<Bare, boost::serialization::nvp>) {
      return *this & value.value();
    } else if constexpr (shape::kIs<Bare, NamedValue>) {
      return *this & value.value;
    } else if constexpr (kIsFieldSince<Bare>) {
      static_assert(
          Bare::kLevel <= kProgramLevel,
          "a field is Since<N>: give your machine `static constexpr std::uint32_t kLevel` "
          "of at least N");
      return self().HasFieldOf(Bare::kLevel - 1) ? *this & value.value : self();
    } else {
      if (cursor_ != nullptr) [[unlikely]]
        cursor_->Enter(typeid(Bare));
      Walk(const_cast<Bare&>(value));
      if (cursor_ != nullptr) [[unlikely]]
        cursor_->Leave();
      return self();
    }
  }

 protected:
  CallArchive(std::uint32_t level, ShapeCursor* cursor) : level_(level), cursor_(cursor) {}

  // Of the class that is next.
  [[nodiscard]] unsigned AllowedVersion() const {
    return cursor_ == nullptr ? level_ - 1 : std::min(level_ - 1, cursor_->NewestVersion());
  }
  void ChooseVersion(unsigned version) {
    if (cursor_ != nullptr) cursor_->ChooseVersion(version);
  }
  bool ChooseAlternative(std::size_t index) {
    return cursor_ == nullptr || cursor_->ChooseAlternative(index);
  }

  // Version N of a class needs level N + 1.
  template <class T>
  static constexpr unsigned VersionOf() {
    constexpr unsigned kVersion = boost::serialization::version<T>::value;
    static_assert(
        kVersion < kProgramLevel,
        "BOOST_CLASS_VERSION N of a call, reply or answer takes effect at machine level "
        "N + 1: give your machine `static constexpr std::uint32_t kLevel` of at least that");
    return kVersion;
  }

 private:
  Archive& self() { return static_cast<Archive&>(*this); }

  template <class T>
  void Walk(T& value) {
    if constexpr (PlainValue<T>) {
      self().Plain(value);
    } else if constexpr (std::same_as<T, char>) {
      Through<std::uint8_t>(value);
    } else if constexpr (std::is_enum_v<T>) {
      Through<std::underlying_type_t<T>>(value);
    } else if constexpr (Floating<T>) {
      Through<BitsOf<T>>(value);
    } else if constexpr (kIsArray<T>) {
      for (auto& element : value) *this& element;
    } else if constexpr (TupleValue<T>) {
      std::apply([this](auto&... element) { (static_cast<void>(*this & element), ...); }, value);
    } else if constexpr (shape::Optional<T>) {
      self().Maybe(value);
    } else if constexpr (shape::Variant<T>) {
      self().OneOf(value);
    } else if constexpr (Collection<T>) {
      self().Many(value);
    } else if constexpr (Serializable<T> && !shape::Pointer<T>) {
      self().Class(value);
    } else {
      CannotBeEncoded<T>();
    }
  }

  template <class Bits, class T>
  void Through(T& value) {
    auto bits = std::bit_cast<Bits>(value);
    Walk(bits);
    if constexpr (Archive::is_loading::value) value = std::bit_cast<T>(bits);
  }

  std::uint32_t level_;
  ShapeCursor* cursor_;
};

template <std::uint32_t kProgramLevel>
class CallWriter : public CallArchive<CallWriter<kProgramLevel>, kProgramLevel> {
 public:
  using is_saving = std::true_type;
  using is_loading = std::false_type;

  // Appends to `out`, in the versions that `level` and `cursor` allow.
  CallWriter(std::string* out, std::uint32_t level, ShapeCursor* cursor = nullptr)
      : CallArchive<CallWriter, kProgramLevel>(level, cursor), out_(out) {}

  template <class T>
  CallWriter& operator<<(const T& value) {
    return *this & value;
  }
  // The highest class version that it has met.
  [[nodiscard]] unsigned newest_version() const { return newest_version_; }

 private:
  friend CallArchive<CallWriter, kProgramLevel>;

  template <class T>
  void Plain(const T& value) {
    EncodeTo(value, out_);
  }
  template <class T>
  void Maybe(T& value) {
    Plain(value.has_value());
    if (value) *this&* value;
  }
  template <class T>
  void OneOf(T& value) {
    Plain(value.index());
    this->ChooseAlternative(value.index());
    std::visit([this](auto& alternative) { *this& alternative; }, value);
  }
  template <class T>
  void Many(T& all) {
    Plain(all.size());
    if constexpr (requires { typename T::hasher; }) {
      std::string* const whole = out_;
      std::vector<std::string> sorted;
      for (const auto& element : all) {
        out_ = &sorted.emplace_back();
        *this& element;
      }
      out_ = whole;
      std::ranges::sort(sorted);
      for (const std::string& bytes : sorted) *out_ += bytes;
    } else {
      for (const typename T::value_type& element : std::as_const(all)) *this& element;
    }
  }
  template <class T>
  void Class(T& value) {
    newest_version_ = std::max(newest_version_, this->template VersionOf<T>());
    const unsigned allowed = this->AllowedVersion();
    const unsigned version = std::min(this->template VersionOf<T>(), allowed);
    const OpenClass outer = std::exchange(open_, {out_->size(), version, allowed});
    this->ChooseVersion(allowed);
    Plain(version);
    boost::serialization::serialize_adl(*this, value, version);
    open_ = outer;
  }
  // The field raises the version that is written already. Since keeps that within one byte.
  bool HasFieldOf(unsigned version) {
    newest_version_ = std::max(newest_version_, version);
    if (version > open_.allowed) return false;
    if (version > open_.version) (*out_)[open_.begin] = static_cast<char>(open_.version = version);
    return true;
  }

  struct OpenClass {
    std::size_t begin = 0;
    unsigned version = 0;
    unsigned allowed = 0;
  };

  std::string* out_;
  OpenClass open_;
  unsigned newest_version_ = 0;
};

template <std::uint32_t kProgramLevel>
class CallReader : public CallArchive<CallReader<kProgramLevel>, kProgramLevel> {
 public:
  using is_saving = std::false_type;
  using is_loading = std::true_type;

  // `bytes` must outlive it. It refuses what `level` or `cursor` does not allow.
  CallReader(std::string_view bytes, std::uint32_t level, ShapeCursor* cursor = nullptr)
      : CallArchive<CallReader, kProgramLevel>(level, cursor), reader_(bytes) {}

  template <class T>
  CallReader& operator>>(T&& value) {
    return *this & value;
  }

  // The highest class version that it has read.
  [[nodiscard]] unsigned newest_version() const { return newest_version_; }

  // After the value.
  Status Finish() {
    if (wrong_ != nullptr) return {ErrorCode::kDamaged, wrong_};
    reader_.ExpectEnd();
    return reader_.ok() ? Status::Ok() : reader_.status();
  }

 private:
  friend CallArchive<CallReader, kProgramLevel>;

  // A class may contain itself, and the stack is finite.
  static constexpr std::size_t kDepthMax = 64;
  static constexpr const char* kTooNew = "a class has a newer version than is understood here";

  [[nodiscard]] bool ok() const { return wrong_ == nullptr && reader_.ok(); }
  void Refuse(const char* why) {
    if (ok()) wrong_ = why;
  }

  template <class T>
  void Plain(T& value) {
    if (ok()) reader_.Read(value);
  }
  template <class T>
  void Maybe(T& value) {
    bool is_there = false;
    Plain(is_there);
    value.reset();
    if (is_there) *this& value.emplace();
  }
  template <class T>
  void OneOf(T& value) {
    std::size_t index = 0;
    Plain(index);
    if (index >= std::variant_size_v<T> || !this->ChooseAlternative(index))
      return Refuse("a variant has no such alternative");
    [&]<std::size_t... kIndex>(std::index_sequence<kIndex...> /*all*/) {
      ((index == kIndex ? static_cast<void>(*this & value.template emplace<kIndex>()) : void()),
       ...);
    }
    (std::make_index_sequence<std::variant_size_v<T>>{});
  }
  template <class T>
  void Many(T& all) {
    std::size_t count = 0;
    Plain(count);
    all.clear();
    for (; count > 0 && ok(); --count) {
      const std::size_t before = reader_.remaining();
      typename ElementOf<T>::type element{};
      *this& element;
      if (reader_.remaining() == before) Refuse("a count of elements without bytes");
      all.insert(all.end(), std::move(element));
    }
  }
  template <class T>
  void Class(T& value) {
    unsigned version = 0;
    Plain(version);
    if (version > this->AllowedVersion()) Refuse(kTooNew);
    if (depth_ == kDepthMax) Refuse("classes are nested more than 64 deep");
    if (!ok()) return;
    newest_version_ = std::max(newest_version_, version);
    this->ChooseVersion(version);
    const OpenClass outer = std::exchange(open_, {version, this->template VersionOf<T>()});
    ++depth_;
    boost::serialization::serialize_adl(*this, value, std::min(version, open_.known));
    --depth_;
    if (version > open_.known) Refuse(kTooNew);
    open_ = outer;
  }
  bool HasFieldOf(unsigned version) {
    open_.known = std::max(open_.known, version);
    return version <= open_.version;
  }

  struct OpenClass {
    unsigned version = 0;
    unsigned known = 0;  // the highest version that its `serialize` has shown so far
  };

  BinaryReader reader_;
  OpenClass open_;
  unsigned newest_version_ = 0;
  std::size_t depth_ = 0;
  const char* wrong_ = nullptr;
};

template <class T, std::uint32_t kProgramLevel>
Result<T> DecodeAt(std::string_view bytes, std::uint32_t level) {
  Result<T> value(std::in_place);
  CallReader<kProgramLevel> reader(bytes, level);
  reader >> *value;
  if (Status whole = reader.Finish(); !whole.ok()) return whole;
  return value;
}

// [U1] In the oldest versions that lose nothing of it. So a new client can call old servers, as
// long as it leaves the new fields alone.
template <class T>
void AppendInOldestVersions(const T& value, std::string& out) {
  const std::size_t begin = out.size();
  const unsigned newest = (CallWriter<kAnyLevel>(&out, kAnyLevel) << value).newest_version();
  for (std::uint32_t level = 1; level <= newest; ++level) {
    std::string older;
    std::string again;
    CallWriter<kAnyLevel>(&older, level) << value;
    if (const Result<T> read = DecodeAt<T, kAnyLevel>(older, level))
      CallWriter<kAnyLevel>(&again, kAnyLevel) << *read;
    if (again != std::string_view(out).substr(begin)) continue;
    out.resize(begin);
    out += older;
    return;
  }
}

}  // namespace detail

// In the newest version of each class.
template <class T>
std::string EncodeValue(const T& value) {
  std::string bytes;
  detail::CallWriter<detail::kAnyLevel>(&bytes, detail::kAnyLevel) << value;
  return bytes;
}

// All of `bytes` must be one T; kDamaged otherwise. For the `data` of a typed machine's events.
template <class T>
Result<T> DecodeValue(std::string_view bytes) {
  return detail::DecodeAt<T, detail::kAnyLevel>(bytes, detail::kAnyLevel);
}

}  // namespace paxos
