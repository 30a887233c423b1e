// One `lockd run` as a child of `lockd dev`. It cannot outlive this object, nor the thread that
// started it, and a Ctrl-C at the terminal does not reach it.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "lockservice/lockd/dev/folder.h"
#include "lockservice/lockd/dev/ports.h"
#include "quorate/result.h"

namespace lockservice::dev {

struct Death {
  int signal = 0;  // 0: it exited
  int exit_code = 0;

  // It would end in the same way again, as with a damaged disk.
  [[nodiscard]] bool is_final() const;
};

class ServerProcess {
 public:
  // `program` is the path of lockd.
  ServerProcess(const std::string& program, const Folder& folder, const Place& place);
  ServerProcess(const ServerProcess&) = delete;
  ServerProcess& operator=(const ServerProcess&) = delete;
  ~ServerProcess();

  // kIo: no process can be made, or the log cannot be opened.
  paxos::Status Start();
  void AskToStop() const;
  // Reports each end once, and does not wait.
  std::optional<Death> Reap();
  // "n2 was killed by signal 9.", or its exit code with the last line of its log.
  [[nodiscard]] std::string Describe(const Death& death) const;

  [[nodiscard]] const Place& place() const { return place_; }
  [[nodiscard]] pid_t pid() const { return pid_; }
  [[nodiscard]] bool is_running() const { return pid_ != 0; }

 private:
  Place place_;
  std::string log_;
  std::vector<std::string> words_;
  pid_t pid_ = 0;
};

}  // namespace lockservice::dev
