// Lines for people, on a file descriptor whose reader may stand still: a full pipe, a terminal
// under Ctrl-S, a stopped journald, a disk that hangs. Write never waits for it, since a thread of
// its own does.
//
// What the reader does not take is kept up to a bound. Beyond it the oldest lines are dropped, so
// that the last words are still there when the reader comes back; a line in their place says how
// many are missing. So it is with lines that cannot be written: a full disk, a reader that is gone.
//
// The descriptor's flags stay as they are: O_NONBLOCK would be set for everybody who shares it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace paxos::cli {

class LineWriter {
 public:
  static constexpr std::size_t kBytesMax = std::size_t{256} << 10;

  // `fd` must stay open until the process ends. `name` stands in front of the line that says how
  // many are missing. `bytes_max`: of the lines that wait for the reader.
  LineWriter(int fd, std::string name, std::size_t bytes_max = kBytesMax);
  // For lines of a fixed form. `gap_line` makes the one that says how many are missing, on the
  // writer's thread.
  using GapLine = std::function<std::string(std::uint64_t missing)>;
  LineWriter(int fd, std::size_t bytes_max, GapLine gap_line);
  // What waits is lost.
  ~LineWriter();
  LineWriter(const LineWriter&) = delete;
  LineWriter& operator=(const LineWriter&) = delete;

  // From any thread. `line` comes without its end.
  void Write(std::string line);

  // Waits until no line waits any more, `at_most` so long. False: some still do, or could not be
  // written.
  bool Flush(std::chrono::milliseconds at_most);

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

}  // namespace paxos::cli
