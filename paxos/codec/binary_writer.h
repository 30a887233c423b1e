#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "paxos/base/named.h"
#include "paxos/check.h"
#include "paxos/codec/shape.h"

namespace paxos {

// The version of everything this build writes; it stands in each frame and each stored record.
inline constexpr unsigned kFormatVersion = 1;

// Appends values to a string in the format that archive.h draws. What a value encodes to depends on
// nothing but the value and the version. Its fields are gathered in a small buffer, so that the
// string grows once for a short value. It has all of the value when the call returns.
class BinaryWriter {
 public:
  using is_saving = std::true_type;
  using is_loading = std::false_type;

  // Appends to `out`, which must outlive the writer.
  explicit BinaryWriter(std::string* out, unsigned version = kFormatVersion)
      : out_(out), version_(version) {}

  template <class T>
  BinaryWriter& operator&(const NamedValue<T>& field) {
    Put(field.value);
    if (!is_inside_) Flush();
    return *this;
  }

  template <class T>
  void Write(const T& value) {
    Put(value);
    Flush();
  }

 private:
  template <shape::Boolean T>
  void Put(const T& value) {
    WriteByte(value ? 1 : 0);
  }

  template <shape::Integer T>
  void Put(const T& value) {
    if constexpr (std::same_as<T, std::uint8_t>) {
      WriteByte(value);
    } else if constexpr (std::signed_integral<T>) {
      WriteVarint(ZigZag(value));
    } else {
      WriteVarint(value);
    }
  }

  template <shape::Enumeration T>
  void Put(const T& value) {
    using Underlying = std::make_unsigned_t<std::underlying_type_t<T>>;
    WriteVarint(static_cast<Underlying>(value));
  }

  template <shape::Id T>
  void Put(const T& value) {
    Put(value.value());
  }

  template <shape::Bytes T>
  void Put(const T& value) {
    WriteVarint(value.size());
    if (!value.empty()) WriteBytes(value);
  }

  template <shape::ByteArray T>
  void Put(const T& value) {
    WriteBytes({reinterpret_cast<const char*>(value.data()), value.size()});
  }

  template <class T>
  requires shape::Sequence<T> || shape::Set<T> || shape::Map<T>
  void Put(const T& value) {
    WriteVarint(value.size());
    const std::size_t begin = written();
    for (const auto& element : value) Put(element);
    // What lets the reader bound a count by the bytes that remain.
    PAXOS_CHECK("ARCHIVE", written() - begin >= value.size(), value.size());
  }

  template <shape::Pair T>
  void Put(const T& value) {
    Put(value.first);
    Put(value.second);
  }

  template <shape::Optional T>
  void Put(const T& value) {
    WriteByte(value.has_value() ? 1 : 0);
    if (value.has_value()) Put(*value);
  }

  template <shape::Variant T>
  void Put(const T& value) {
    PAXOS_CHECK("ARCHIVE", !value.valueless_by_exception());
    WriteVarint(value.index());
    std::visit([&](const auto& alternative) { Put(alternative); }, value);
  }

  template <shape::Monostate T>
  void Put(const T& /*value*/) {}

  template <shape::Duration T>
  void Put(const T& value) {
    Put(value.count());
  }

  template <shape::TimePoint T>
  void Put(const T& value) {
    Put(value.time_since_epoch());
  }

  template <shape::Pointer T>
  void Put(const T& value) {
    PAXOS_CHECK("ARCHIVE", value != nullptr);
    Put(*value);
  }

  // A description takes its value mutable, since it also serves readers; a writer changes nothing.
  template <shape::Described T>
  void Put(const T& value) {
    const bool was_inside = std::exchange(is_inside_, true);
    serialize(*this, const_cast<T&>(value), version_);
    is_inside_ = was_inside;
  }

  void WriteByte(std::uint8_t byte) {
    if (gathered_ == kBufferBytes) Flush();
    buffer_[gathered_++] = static_cast<char>(byte);
  }

  void WriteVarint(std::uint64_t value) {
    if (gathered_ > kBufferBytes - kVarintBytesMax) Flush();
    std::size_t size = gathered_;
    for (; value >= 0x80; value >>= 7) buffer_[size++] = static_cast<char>(value | 0x80);
    buffer_[size] = static_cast<char>(value);
    gathered_ = size + 1;
  }

  void WriteBytes(std::string_view bytes);
  void Flush();
  [[nodiscard]] std::size_t written() const { return out_->size() + gathered_; }

  // 0, -1, 1, -2, ... become 0, 1, 2, 3, ...: numbers near zero stay short.
  template <class T>
  static std::uint64_t ZigZag(T value) {
    const auto wide = static_cast<std::int64_t>(value);
    return (static_cast<std::uint64_t>(wide) << 1) ^ static_cast<std::uint64_t>(wide >> 63);
  }

  static constexpr std::size_t kVarintBytesMax = 10;
  static constexpr std::size_t kBufferBytes = 256;

  std::string* out_;
  unsigned version_;
  bool is_inside_ = false;  // of a description, whose fields need not reach the string one by one
  std::size_t gathered_ = 0;
  std::array<char, kBufferBytes> buffer_;
};

}  // namespace paxos
