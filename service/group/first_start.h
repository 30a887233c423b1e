// Rule N1 for a founder whose log is empty. Its id follows from its name, so a second disk would
// pass for the first, and would have forgotten that one's votes. Before it takes part, it asks each
// of the other founders whether it has run before, and waits for all of their answers.
//
// From then on the others count it as one that has run, even before it has written anything. So it
// first notes in the file `admitted` that this disk has passed, and does not ask again.
#pragma once

#include <functional>
#include <future>
#include <list>
#include <memory>
#include <string>

#include "paxos/replica/replica.h"
#include "service/client/caller.h"
#include "service/files/setup.h"
#include "storage/files/replace_file.h"

namespace paxos::service {

// A founder's disk that holds no more has never voted.
[[nodiscard]] PersistSeq DurableAtFounding(const Replica& replica);

class FirstStart {
 public:
  // Gets ok, or kConflict if the server has had another disk. It may destroy the FirstStart.
  using OnVerdict = std::function<void(const Status& verdict)>;

  struct Disk {
    std::string directory{};
    storage::Worker* writer = nullptr;  // as in BeginToReplaceFile
    // It also waits for founders with another DiskState::FirstStateDigest.
    std::uint32_t first_state = 0;
  };

  // `runtime` must outlive it, and `setup` must have other founders. It asks with `options`, of
  // which it sets the servers and the time-out. The verdict is ok only once `disk` has the note.
  static Result<std::unique_ptr<FirstStart>> Begin(net::Runtime& runtime, const Setup& setup,
                                                   Disk disk, ClientOptions options,
                                                   OnVerdict on_verdict);

  static Result<bool> HasPassed(const std::string& directory);
  // Whom it waits for, in words.
  [[nodiscard]] std::string WhyItWaits() const;

 private:
  struct Founder {
    MemberInfo member{};
    std::unique_ptr<Caller> caller{};
    bool has_answered = false;
    std::string trouble{};
  };

  FirstStart(net::Runtime& runtime, MemberInfo self, Disk disk, OnVerdict on_verdict);
  void Ask(Founder& founder);
  void OnAnswer(Founder& founder, const Result<MembersReport>& report);
  void Admit();
  void Decide(const Status& verdict);

  const MemberInfo self_;
  const Disk disk_;
  const OnVerdict on_verdict_;
  std::list<Founder> founders_;
  std::future<Status> note_;
  net::Timer verdict_;
};

}  // namespace paxos::service
