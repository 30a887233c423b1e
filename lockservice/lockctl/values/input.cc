#include "lockservice/lockctl/values/input.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "lockservice/lockctl/command.h"
#include "storage/files/error_code_of.h"

namespace lockservice {
namespace {

constexpr std::size_t kScriptLineBytesMax = 4 * kValueBytesMax;
constexpr int kLookForCancelMs = 100;
constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

}  // namespace

InputFile::InputFile(const std::string& name)
    : name_(name == "-" ? "stdin" : name),
      file_(name == "-" ? dup(STDIN_FILENO) : open(name.c_str(), O_RDONLY | O_CLOEXEC)) {
  if (file_.get() < 0) NoteErrno();
}

void InputFile::NoteErrno() {
  const int error = errno;
  status_ = {paxos::storage::ErrorCodeOf(error), "read " + name_ + ": " + std::strerror(error)};
}

int InputFile::Explain() const {
  const bool is_mistake = status_.code() == paxos::ErrorCode::kInvalidArgument;
  return Fail(is_mistake ? ExitCode::kUsage : ExitCodeOf(status_), status_.message());
}

bool InputFile::IsRegular() const {
  struct stat about {};
  return fstat(file_.get(), &about) == 0 && S_ISREG(about.st_mode);
}

// False if there is no more.
bool InputFile::Fill(const std::stop_token& cancel) {
  pollfd readable{file_.get(), POLLIN, 0};
  while (status_.ok() && poll(&readable, 1, kLookForCancelMs) <= 0)
    if (cancel.stop_requested()) status_ = {paxos::ErrorCode::kConflict, "interrupted"};
  if (!status_.ok()) return false;
  char bytes[16 * 1024];
  const ssize_t size = read(file_.get(), bytes, sizeof bytes);
  if (size < 0) NoteErrno();
  if (size > 0) unread_.append(bytes, static_cast<std::size_t>(size));
  return size > 0;
}

std::string InputFile::ReadRest(std::size_t bytes_max) {
  while (unread_.size() <= bytes_max && Fill({})) {
  }
  return std::exchange(unread_, {});
}

std::optional<std::string> InputFile::ReadLine(const std::stop_token& cancel) {
  ++lines_;
  std::size_t end = 0;
  do {
    if (!unread_.empty() && std::exchange(follows_cr_, false) && unread_.front() == '\n')
      unread_.erase(0, 1);
    end = std::min({unread_.find('\r'), unread_.find('\n'), unread_.size()});
    if (end > kScriptLineBytesMax) {
      status_ = BadWord(Where() + ": the line is too long; a line has at most " +
                        std::to_string(kScriptLineBytesMax) + " bytes");
    }
  } while (end == unread_.size() && Fill(cancel));
  if (!status_.ok() || unread_.empty()) return std::nullopt;
  const std::size_t begin = unread_.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
  std::string line = unread_.substr(begin, end - begin);
  follows_cr_ = unread_[end] == '\r';
  unread_.erase(0, end + 1);
  return line;
}

}  // namespace lockservice
