// Writes answers in version 2 or 3 of RESP (the Redis serialization protocol).
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace lockservice::doors::redis {

enum class Resp : std::uint8_t { k2 = 2, k3 = 3 };

class RespWriter {
 public:
  // Appends to `out`.
  RespWriter(std::string& out, Resp version) : out_(out), version_(version) {}

  // `text` is ours, and one line.
  void Simple(std::string_view text) { out_.append("+").append(text).append("\r\n"); }
  void Ok() { out_ += "+OK\r\n"; }
  // `text` begins with a code such as ERR. It may quote the client: it is cut, and stays one line.
  void Error(std::string_view text) {
    constexpr std::size_t kErrorBytesMax = 1024;
    out_ += '-';
    for (const char c : text.substr(0, kErrorBytesMax))
      out_ += static_cast<unsigned char>(c) < ' ' || c == '\x7f' ? ' ' : c;
    out_ += "\r\n";
  }
  void Integer(std::int64_t number) { Head(':', number); }
  void Nil() { out_ += version_ == Resp::k2 ? "$-1\r\n" : "_\r\n"; }
  void NilArray() { out_ += version_ == Resp::k2 ? "*-1\r\n" : "_\r\n"; }
  // What another writer has written.
  void Raw(std::string_view answers) { out_ += answers; }
  void Bulk(std::string_view bytes) {
    Head('$', bytes.size());
    out_.append(bytes).append("\r\n");
  }
  // Lines that redis-cli shows as they are.
  void Text(std::string_view lines, std::string_view format = "txt") {
    if (version_ == Resp::k2) return Bulk(lines);
    Head('=', lines.size() + 4);
    out_.append((std::string(format) + "   ").substr(0, 3))
        .append(":")
        .append(lines)
        .append("\r\n");
  }
  // `type` is that of version 3: ',' for a double, and '(' for a big number.
  void NumberAsText(char type, std::string text) {
    for (char& c : text) c = c == '\r' || c == '\n' ? ' ' : c;
    version_ == Resp::k2 ? Bulk(text) : Raw(type + text + "\r\n");
  }

  // Their elements follow: those of a map as key, value, key, value.
  void Array(std::size_t size) { Head('*', size); }
  void Map(std::size_t size) { version_ == Resp::k2 ? Array(2 * size) : Head('%', size); }
  void Set(std::size_t size) { Head(version_ == Resp::k2 ? '*' : '~', size); }
  // An array that answers no command.
  void PushHead(std::size_t size) { Head(version_ == Resp::k2 ? '*' : '>', size); }
  void Push(std::initializer_list<std::string_view> words) {
    PushHead(words.size());
    for (const std::string_view word : words) Bulk(word);
  }

 private:
  template <class Number>
  void Head(char type, Number number) {
    out_ += type;
    out_.append(std::to_string(number)).append("\r\n");
  }

  std::string& out_;
  Resp version_;
};

}  // namespace lockservice::doors::redis
