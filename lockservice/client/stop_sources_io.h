// The stop sources of a session's locks. Each lock has its own, so that one can be stopped alone.
//
// A token may outlive its lock, and must still stop when the session's validity ends. Nobody can
// tell whether a source has such tokens. So the source of a released lock is kept, and is lent to a
// later lock: there are never more sources than locks were held at once.
#pragma once

#include <mutex>
#include <stop_token>
#include <vector>

namespace lockservice {

std::stop_source StoppedSource();

// Any thread may call it. Callbacks of the tokens may call it too.
class StopSources {
 public:
  // Between StopAll and Resume it is stopped already.
  [[nodiscard]] std::stop_source Lend();
  // Either of these ends a loan.
  void TakeBack(std::stop_source source);
  void Stop(std::stop_source source);

  void StopAll();
  void Resume();

 private:
  std::mutex mutex_;
  std::vector<std::stop_source> all_;  // lent or idle
  std::vector<std::stop_source> idle_;
  bool is_stopped_ = false;
};

}  // namespace lockservice
