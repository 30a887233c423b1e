// Writes a small file durably, and whole or not at all.
#pragma once

#include <sys/types.h>

#include <functional>
#include <future>
#include <string>
#include <string_view>

#include "quorate/result.h"

namespace paxos::storage {

// After a failure or a crash, a draft may be left under `path` + ".new".
Status ReplaceFile(const std::string& path, std::string_view bytes);
// The same with these permissions, which the file has before it has any bytes.
Status ReplaceFile(const std::string& path, std::string_view bytes, mode_t mode);

class FileSystem;
class Worker;

namespace detail {
// Hands a small file of a data directory to a journal, which writes it there at a stop or a replay.
using PutFile = std::function<void(const std::string& name, std::string bytes)>;

Status ReplaceFileOn(FileSystem& files, const std::string& path, std::string_view bytes);
// ReplaceFile without waiting: on `worker`, or if that is null on a thread that nobody joins. So a
// disk that hangs holds up only who waits for the result.
std::future<Status> BeginToReplaceFile(std::string path, std::string bytes, Worker* worker);
}  // namespace detail

}  // namespace paxos::storage
