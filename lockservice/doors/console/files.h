// The files of web/, which embed.cmake compiles into the program.
#pragma once

#include <span>
#include <string_view>

namespace lockservice::doors::console {

struct WebFile {
  std::string_view path{};  // below web/
  std::string_view type{};  // for Content-Type
  std::string_view etag{};  // with its quotes; it changes with the bytes
  std::string_view bytes{};
};

std::span<const WebFile> WebFiles();

}  // namespace lockservice::doors::console
