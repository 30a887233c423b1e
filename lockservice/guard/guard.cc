#include "lockservice/guard/guard.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <set>

#include "lockservice/guard/guard_file.h"
#include "lockservice/guard/presence.h"
#include "lockservice/token.h"
#include "net/runtime.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Instant;
using paxos::Status;

namespace {

// In format 2 the file is locked only while somebody decides. That is not being inside, so even
// those who do not wait allow so long for it.
constexpr std::chrono::seconds kDecisionPatience{10};
constexpr int kLookAgainMs = 10;

Status Compare(Token token, Token mark, const GuardFile& file) {
  if (mark == kBeyondAllTokens)
    return {ErrorCode::kDamaged,
            file.name() + " refuses every token: its mark, " + ShortText(mark) +
                ", is that of a number too large for a token. While you hold the lock, remove the "
                "file and enter with LOCK_TOKEN: that makes it anew"};
  if (token < mark)
    return {ErrorCode::kConflict, "token " + ShortText(token) + " is stale: " + file.name() +
                                      " has been entered with token " + ShortText(mark)};
  return Status::Ok();
}

// The way into one guard file. Its steps return the file -1 if they have to be tried again.
class Entrance {
 public:
  Entrance(const GuardFile& file, Token token, Mode mode, Instant give_up)
      : file_(file), presence_(file), token_(token), mode_(mode), give_up_(give_up) {}

  [[nodiscard]] paxos::Result<Fd> Pass() const {
    for (;;) {
      paxos::Result<Fd> inside = TryToPass();
      if (!inside.has_value() || inside->get() >= 0) return inside;
      poll(nullptr, 0, kLookAgainMs);
    }
  }

 private:
  // The mark is raised before the wait, so stale readers cannot keep a writer out by taking turns.
  [[nodiscard]] paxos::Result<Fd> TryToPass() const {
    paxos::Result<Fd> present = LockFile();
    if (!present.has_value()) return present;
    paxos::Result<GuardMarks> marks = present->get() < 0 ? GuardMarks{} : file_.ReadMarks(*present);
    if (!marks.has_value()) return marks.error();
    if (Status fresh = Compare(token_, MarkAgainst(*marks, mode_), file_); !fresh.ok())
      return fresh;
    const bool is_higher = token_ > (*marks)[mode_];
    paxos::Result<Fd> marked = is_higher ? RaiseMark(*present, *marks) : std::move(present);
    if (!marked.has_value() || marked->get() < 0) return marked;
    const paxos::Result<bool> is_excluded = presence_.Excludes(mode_);
    if (!is_excluded.has_value()) return is_excluded.error();
    if (*is_excluded) return TryAgainIfInTime();
    // Whoever raised the mark may have died before the directory was safe.
    if (Status synced = is_higher ? Status::Ok() : file_.SyncDirectory(); !synced.ok())
      return synced;
    return StepInside(std::move(*marked), *marks);
  }

  [[nodiscard]] paxos::Result<Fd> LockFile() const {
    const Instant end = std::max(give_up_, paxos::net::Now());
    for (Instant until = give_up_;;
         until = paxos::net::Now() + std::chrono::milliseconds{kLookAgainMs}) {
      paxos::Result<Fd> file = file_.OpenLocked(until);
      if (file.has_value() || file.error().code() != ErrorCode::kTimeout) return file;
      if (!IsLockedToDecide() || paxos::net::Now() - end >= kDecisionPatience) return file;
    }
  }

  // In this order, a change of the format that ends meanwhile is seen by one of the two.
  [[nodiscard]] bool IsLockedToDecide() const {
    return presence_.IsFormatChanging() || file_.HasFormat2();
  }

  [[nodiscard]] paxos::Result<Fd> RaiseMark(const Fd& present, GuardMarks& marks) const {
    marks[mode_] = token_;
    if (!IsOnlyExclusive(marks)) {
      if (Status made = presence_.Make(); !made.ok()) return made;
    }
    if (present.get() < 0) return file_.MakeWith(marks);
    if (IsOnlyExclusive(marks) || file_.HasFormat2()) return file_.RaiseTo(marks);
    const paxos::Result<Fd> changing = presence_.BeginFormatChange();
    if (!changing.has_value()) return changing.error();
    return file_.RaiseTo(marks);
  }

  [[nodiscard]] paxos::Result<Fd> TryAgainIfInTime() const {
    if (paxos::net::Now() < give_up_) return Fd(-1);
    return Status(ErrorCode::kTimeout, file_.name() + ": another operation is inside");
  }

  [[nodiscard]] paxos::Result<Fd> StepInside(Fd locked, const GuardMarks& marks) const {
    if (IsOnlyExclusive(marks)) return locked;
    // It may have been removed, or lost in a crash.
    if (Status made = presence_.Make(); !made.ok()) return made;
    return presence_.Join(mode_);
  }

  const GuardFile& file_;
  GuardPresence presence_;
  Token token_;
  Mode mode_;
  Instant give_up_;
};

Instant EndOfWait(std::optional<paxos::Duration> wait) {
  const Instant now = paxos::net::Now();
  return wait && *wait < paxos::kNever - now ? now + *wait : paxos::kNever;
}

using GuardRoute = std::vector<std::pair<GuardFile, Mode>>;

// Everybody enters in this order, so that nobody waits in a circle.
paxos::Result<GuardRoute> RouteOfEntry(const GuardFile& own, const GuardEntry& entry,
                                       paxos::storage::FileSystem& files) {
  if (entry.mode > Mode::kPermits || (entry.mode == Mode::kPermits) == entry.places.empty())
    return Status(ErrorCode::kInvalidArgument,
                  "a holder of permits must name its places, and other holders have none");
  GuardRoute route;
  for (const std::string& ancestor : entry.ancestors) {
    route.emplace_back(GuardFile(ancestor, files), IntentionOf(entry.mode));
    if (route.back().first.name() == own.name())
      return Status(ErrorCode::kInvalidArgument,
                    own.name() + " is named as its own ancestor: use one file for each lock");
  }
  route.emplace_back(own, entry.mode);
  for (const std::uint32_t place : std::set(entry.places.begin(), entry.places.end()))
    route.emplace_back(GuardFile(own.name() + ".place-" + std::to_string(place), files),
                       Mode::kExclusive);
  return route;
}

// After a fork: plain system calls only. It closes all files but `kept`, since whoever reads what
// the program writes must not wait for this process to end.
[[noreturn]] void HoldUntilEndOf(int process, const std::set<int>& kept) {
  prctl(PR_SET_NAME, "quorate-guard");
  setsid();  // whoever kills the program's group does not mean this process
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, nullptr);
  unsigned first = 0;
  for (const int each : kept) {
    const auto fd = static_cast<unsigned>(each);
    if (first < fd) close_range(first, fd - 1, 0);
    first = fd + 1;
  }
  close_range(first, ~0U, 0);
  pollfd end{process, POLLIN, 0};
  while (poll(&end, 1, -1) < 0) {
  }
  _exit(0);
}

}  // namespace

paxos::Result<Guard> Guard::Enter(const std::string& name, Token token,
                                  std::optional<paxos::Duration> wait,
                                  paxos::storage::FileSystem& files) {
  return EnterAs(name, {.token = token}, wait, files);
}

paxos::Result<Guard> Guard::EnterAs(const std::string& name, const GuardEntry& entry,
                                    std::optional<paxos::Duration> wait,
                                    paxos::storage::FileSystem& files) {
  if (Status checked = ValidateToken(entry.token); !checked.ok()) return checked;
  const paxos::Result<GuardRoute> route = RouteOfEntry(GuardFile(name, files), entry, files);
  if (!route.has_value()) return route.error();
  const Instant give_up = EndOfWait(wait);
  std::vector<Fd> entered;
  for (const auto& [file, mode] : *route) {
    paxos::Result<Fd> inside = Entrance(file, entry.token, mode, give_up).Pass();
    if (!inside.has_value()) return inside.error();
    entered.push_back(std::move(*inside));
  }
  Guard guard;
  for (Fd& file : entered) guard.fds_.push_back(file.Release());
  return guard;
}

Guard::~Guard() {
  for (const int fd : fds_) close(fd);
}

// Programs such as ssh(1) and sudo(8) close every file that they inherit. So another process holds
// the guard too, one that the program does not know of: not even as a child.
Status Guard::KeepAcrossExec() {
  const int self = static_cast<int>(syscall(SYS_pidfd_open, getpid(), 0));
  const auto pass_on = [](int fd) { return fcntl(fd, F_SETFD, 0) == 0; };
  if (self < 0 || !std::all_of(fds_.begin(), fds_.end(), pass_on))
    return {ErrorCode::kIo, std::string("keep the guard across exec: ") + std::strerror(errno)};
  std::set<int> kept(fds_.begin(), fds_.end());
  kept.insert(self);
  const auto before = std::signal(SIGCHLD, SIG_DFL);  // if it is ignored, nobody can be waited for
  const pid_t between = fork();
  if (between == 0) {
    const pid_t keeper = fork();
    if (keeper == 0) HoldUntilEndOf(self, kept);
    _exit(keeper < 0 ? 1 : 0);
  }
  int status = 1;
  while (between > 0 && waitpid(between, &status, 0) < 0 && errno == EINTR) {
  }
  std::signal(SIGCHLD, before);
  close(self);
  if (status != 0) return {ErrorCode::kIo, "keep the guard: no process can be made for it"};
  return Status::Ok();
}

}  // namespace lockservice
