// How values of C++ go into SQLite's statements, and come out of its rows.
#pragma once

#include <sqlite3.h>

#include <cstddef>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "paxos/codec/shape.h"

namespace paxos::storage {

// Binds these bytes as a BLOB. A string is bound as TEXT, which equals no BLOB.
struct SqliteBlob {
  std::string_view bytes{};
};

namespace detail {

template <class T>
concept ByteVector = std::same_as<T, std::vector<unsigned char>> ||
    std::same_as<T, std::vector<std::byte>> || std::same_as<T, std::vector<char>>;

struct SqliteValues {
  static std::string_view BytesOf(sqlite3_stmt* row, int column) {
    const auto* bytes = static_cast<const char*>(sqlite3_column_blob(row, column));
    return {bytes, static_cast<std::size_t>(sqlite3_column_bytes(row, column))};
  }
  // SQLite would take a null pointer for NULL. The bytes must last until the statement has run.
  static int BindText(sqlite3_stmt* statement, int place, std::string_view text) {
    return sqlite3_bind_text64(statement, place, text.empty() ? "" : text.data(), text.size(),
                               SQLITE_STATIC, SQLITE_UTF8);
  }

  template <class... Values>
  static auto Binding(const Values&... values) {
    return [&](sqlite3_stmt* statement) {
      const bool fits = sqlite3_bind_parameter_count(statement) == sizeof...(Values);
      int code = fits ? SQLITE_OK : SQLITE_RANGE;
      [[maybe_unused]] int place = 0;
      ((code = code == SQLITE_OK ? Bind(statement, ++place, values) : code), ...);
      return code;
    };
  }

  template <class T>
  static int Bind(sqlite3_stmt* statement, int place, const T& value) {
    if constexpr (shape::Optional<T>) {
      return value ? Bind(statement, place, *value) : sqlite3_bind_null(statement, place);
    } else if constexpr (std::same_as<T, std::nullopt_t> || std::is_null_pointer_v<T>) {
      return sqlite3_bind_null(statement, place);
    } else if constexpr (std::same_as<T, SqliteBlob>) {
      return sqlite3_bind_blob64(statement, place, value.bytes.empty() ? "" : value.bytes.data(),
                                 value.bytes.size(), SQLITE_STATIC);
    } else if constexpr (ByteVector<T>) {
      return Bind(statement, place,
                  SqliteBlob{{reinterpret_cast<const char*>(value.data()), value.size()}});
    } else if constexpr (std::is_convertible_v<const T&, std::string_view>) {
      return BindText(statement, place, value);
    } else if constexpr (std::is_floating_point_v<T>) {
      return sqlite3_bind_double(statement, place, value);
    } else if constexpr (shape::Id<T>) {
      return Bind(statement, place, value.value());
    } else if constexpr (shape::TimePoint<T>) {
      return Bind(statement, place, value.time_since_epoch().count());
    } else if constexpr (shape::Duration<T>) {
      return Bind(statement, place, value.count());
    } else {
      return sqlite3_bind_int64(statement, place, static_cast<sqlite3_int64>(value));
    }
  }

  template <class T>
  static T Column(sqlite3_stmt* row, int column) {
    if constexpr (shape::Optional<T>) {
      if (sqlite3_column_type(row, column) == SQLITE_NULL) return std::nullopt;
      return Column<typename T::value_type>(row, column);
    } else if constexpr (shape::Bytes<T>) {
      return T(BytesOf(row, column));
    } else if constexpr (ByteVector<T>) {
      const std::string_view bytes = BytesOf(row, column);
      const auto* const first = reinterpret_cast<const typename T::value_type*>(bytes.data());
      return T(first, first + bytes.size());
    } else if constexpr (std::is_floating_point_v<T>) {
      return static_cast<T>(sqlite3_column_double(row, column));
    } else if constexpr (shape::Id<T> || shape::Duration<T>) {
      return T(Column<typename T::rep>(row, column));
    } else if constexpr (shape::TimePoint<T>) {
      return T(Column<typename T::duration>(row, column));
    } else {
      return static_cast<T>(sqlite3_column_int64(row, column));
    }
  }

  template <class Row, class... Columns, std::size_t... kColumn>
  static Row RowOf(sqlite3_stmt* row, std::index_sequence<kColumn...> /*all*/) {
    return Row(Column<Columns>(row, kColumn)...);
  }
};

}  // namespace detail
}  // namespace paxos::storage
