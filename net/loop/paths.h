// Paths that are used later, when the program may have changed its working directory.
#pragma once

#include <filesystem>
#include <string>
#include <system_error>

namespace paxos::net::detail {

// An empty path stays empty. Links and ".." are not resolved.
inline std::string AbsolutePath(const std::string& path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  return error ? path : absolute.string();  // its first use then fails, and says why
}

}  // namespace paxos::net::detail
