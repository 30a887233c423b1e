// ZooKeeper's requests as bytes, from the opcode on.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lockservice/doors/zookeeper/wire.h"

namespace lockservice::doors::zookeeper {

// Modes of a create.
inline constexpr int kEphemeral = 1;
inline constexpr int kSequential = 2;
inline constexpr int kContender = kEphemeral | kSequential;
inline constexpr int kContainer = 4;

enum class Watching : bool { kNo, kYes };

inline std::string RequestOf(Op op, const std::optional<std::string>& path = std::nullopt) {
  std::string bytes;
  Writer(bytes).Int(op);
  if (path) Writer(bytes).Text(*path);
  return bytes;
}

inline std::string WithInt(std::string bytes, int number) {
  Writer(bytes).Int(number);
  return bytes;
}

inline std::string Create(const std::string& path, const std::optional<std::string>& data = "",
                          int mode = 0, const std::string& acl_id = "anyone") {
  std::string bytes = RequestOf(Op::kCreate, path);
  data ? Writer(bytes).Text(*data) : Writer(bytes).Int(-1);
  Writer(bytes).Int(1).Int(kAllPermissions).Text("world").Text(acl_id).Int(mode);
  return bytes;
}
inline std::string Delete(const std::string& path, int version = kAnyVersion) {
  return WithInt(RequestOf(Op::kDelete, path), version);
}
inline std::string CheckVersion(const std::string& path, int version) {
  return WithInt(RequestOf(Op::kCheck, path), version);
}
inline std::string SetData(const std::string& path, const std::string& data,
                           int version = kAnyVersion) {
  std::string bytes = RequestOf(Op::kSetData, path);
  Writer(bytes).Text(data).Int(version);
  return bytes;
}
inline std::string Multi(const std::vector<std::string>& requests) {
  std::string bytes = RequestOf(Op::kMulti);
  for (const std::string& request : requests)
    Writer(bytes).Raw(request.substr(0, 4)).Bool(false).Int(-1).Raw(request.substr(4));
  Writer(bytes).Int(-1).Bool(true).Int(-1);
  return bytes;
}

inline std::string Exists(const std::string& path, Watching watching = Watching::kNo) {
  return RequestOf(Op::kExists, path) + static_cast<char>(watching);
}
inline std::string GetData(const std::string& path, Watching watching = Watching::kNo) {
  return RequestOf(Op::kGetData, path) + static_cast<char>(watching);
}
inline std::string GetChildren(const std::string& path, Watching watching = Watching::kNo) {
  return RequestOf(Op::kGetChildren, path) + static_cast<char>(watching);
}

inline std::string AddWatch(const std::string& path, int mode) {
  return WithInt(RequestOf(Op::kAddWatch, path), mode);
}
inline std::string RemoveWatches(const std::string& path, int type) {
  return WithInt(RequestOf(Op::kRemoveWatches, path), type);
}
inline std::string SetWatches(std::int64_t seen, const std::vector<std::string>& data,
                              const std::vector<std::string>& absent,
                              const std::vector<std::string>& children) {
  std::string bytes = RequestOf(Op::kSetWatches);
  Writer out(bytes);
  out.Long(seen);
  for (const auto* paths : {&data, &absent, &children}) {
    out.Int(paths->size());
    for (const std::string& path : *paths) out.Text(path);
  }
  return bytes;
}

inline std::string Auth(const std::string& user_and_token) {
  std::string bytes = RequestOf(Op::kAuth);
  Writer(bytes).Int(0).Text("digest").Text(user_and_token);
  return bytes;
}

}  // namespace lockservice::doors::zookeeper
