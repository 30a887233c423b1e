// [U2] What a server's machine made of the calls that it has applied: the file `history` of its
// data directory. A later run is compared with it, since a new program replays the calls of the old
// one. Calls that a snapshot covers are not replayed, so it keeps a sample of each kind of call.
//
// A replay whose replies differ ends the server. An operator overrules that for one start, by an
// empty file `replay` in the data directory.
//
// The file may lag behind the log, or be missing. Those calls are taken as the program finds them.
#pragma once

#include <cstdint>
#include <deque>
#include <future>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "net/service/log.h"
#include "paxos/core/message.h"
#include "quorate/machine.h"
#include "storage/files/replace_file.h"

namespace paxos::service::detail {

// DiskState::FirstStateDigest, or 0 for a machine in memory.
inline std::uint32_t FirstStateOf(ServiceMachine& machine) {
  return machine.disk_state() == nullptr ? 0 : machine.disk_state()->FirstStateDigest();
}

// The part of a history that other servers may have. It holds no data of the machine.
struct Outline {
  std::uint32_t first_state = 0;
  // All calls in this range were understood, but for those listed and those in gaps.
  CommandIndex first{};
  CommandIndex last{};
  std::deque<CommandIndex> unreadable{};
  // Ranges of commands, each as its first and last, that this server has not seen being applied.
  std::deque<std::pair<CommandIndex, CommandIndex>> gaps{};
  friend PAXOS_SERIALIZE(Outline, first_state, first, last, unreadable, gaps);
};

class History {
 public:
  // A server that joins must understand what a member has understood.
  static Status Inherit(const std::string& directory, const Outline& outline);

  // Reads the file. `log` gets the warnings. `writer`, if any, must outlive it.
  History(std::string directory, Log log, storage::Worker* writer = nullptr);
  ~History() { AwaitSaving(); }

  [[nodiscard]] const Outline& outline() const { return kept_; }

  // The file `replay` was there: earlier replies are not compared.
  [[nodiscard]] bool accepts_changes() const { return accepts_changes_; }
  [[nodiscard]] bool has_replay_file() const { return has_replay_file_; }
  void RemoveReplayFile();

  // The node's digest of all replies, which also covers the calls that the file has dropped.
  void NoteDigest(const ReplyCheck& replies) { kept_.digest = {replies.index, replies.replies}; }
  [[nodiscard]] ReplyCheck digest() const { return {kept_.digest.first, kept_.digest.second}; }
  // What it means if a replay has another digest there.
  [[nodiscard]] Status OtherDigest() const;
  void ForgetRepliesAfter(CommandIndex index);

  // kForeign: it has another first state, or cannot read a sample.
  Status CheckMachine(ServiceMachine& machine);
  // While the log has shapes, all servers refuse the same calls, so none can miss an effect [U3].
  void OnShapes(std::string_view agreed) { has_shapes_ = !agreed.empty(); }
  // Before each command.
  void OnCommand(CommandIndex index);
  // After each call. kForeign: an earlier run has understood it, or has given another reply. This
  // one must stop.
  Status OnCall(const ServiceMachine& machine, const CallContext& context, std::string_view call,
                const CallOutcome& outcome);
  // After the replay. kForeign: the state has reached `applied` without a call that an earlier
  // program has passed over, and that this program can read.
  [[nodiscard]] Status CheckNothingIsMissing(CommandIndex applied) const;
  // Warns of the unreadable calls that the file knew nothing of. Later ones are told as they come.
  void EndReplay();

  // Only while the directory is locked. The first writes on another thread: once a second, or
  // without news every ten minutes.
  void SaveIfDue(Instant now);
  void Save();
  // Unless it is null, both give the file to `put` instead.
  void WriteThrough(storage::detail::PutFile put) { put_ = std::move(put); }

 private:
  // Of each list. What is dropped is not compared.
  static constexpr std::size_t kKeptMax = 1024;
  static constexpr std::size_t kSampleBytesMax = std::size_t{64} << 10;

  struct SampleCall {
    CommandIndex index{};
    std::uint32_t level = 0;
    std::string bytes{};
    friend PAXOS_SERIALIZE(SampleCall, index, level, bytes);
  };
  struct Kept : Outline {
    std::deque<std::pair<CommandIndex, std::uint32_t>> replies{};  // their CRC-32C
    std::map<std::uint8_t, SampleCall> samples{};                  // by first byte
    // Calls in gaps that could not be read, one of a kind. They are nonsense, or the program was
    // wrong. A program that can read one of them must apply it, or its state lacks the effect.
    std::map<std::uint8_t, SampleCall> passed_over{};
    std::pair<CommandIndex, std::uint32_t> digest{};
    friend PAXOS_SERIALIZE(Kept, first_state, first, last, unreadable, replies, samples, gaps,
                           passed_over, digest);
  };
  struct KeptWithoutDigest : Kept {
    friend PAXOS_SERIALIZE(KeptWithoutDigest, first_state, first, last, unreadable, replies,
                           samples, gaps, passed_over);
  };
  struct KeptUpToGaps : Kept {
    friend PAXOS_SERIALIZE(KeptUpToGaps, first_state, first, last, unreadable, replies, samples,
                           gaps);
  };
  struct KeptWithoutGaps : Kept {
    friend PAXOS_SERIALIZE(KeptWithoutGaps, first_state, first, last, unreadable, replies, samples);
  };

  [[nodiscard]] bool Knows(CommandIndex index) const;
  [[nodiscard]] Status CannotRead(CommandIndex index, std::string_view call,
                                  const ServiceMachine& machine) const;
  [[nodiscard]] Status OtherReply(const std::string& which) const;
  void PassOver(const CallContext& context, std::string_view call);
  void ForgetPassedOver(CommandIndex index);
  void Sample(const CallContext& context, std::string_view call);
  void OnUnexplained(CommandIndex index);
  void WarnOfUnexplained();
  void Append(CommandIndex index, std::uint32_t reply);
  void KeepReply(CommandIndex index, std::uint32_t reply);
  [[nodiscard]] std::string Sealed();
  void AwaitSaving() const;
  void OnSaved(const Status& saved);

  const std::string directory_;
  const Log log_;
  storage::Worker* const writer_;
  storage::detail::PutFile put_;
  Kept kept_;
  CommandIndex seen_;  // `kept_` covers the commands up to here, of which the last are no calls
  std::uint64_t unexplained_ = 0;  // unreadable calls
  CommandIndex first_unexplained_;
  std::uint64_t next_warning_ = 0;  // at that many; never in the replay
  std::set<CommandIndex> owed_;     // of `kept_.passed_over`, those that this program can read
  bool takes_samples_ = false;
  bool has_shapes_ = false;
  bool accepts_changes_ = false;
  bool has_replay_file_ = false;
  bool has_news_ = false;
  Instant next_save_{};
  std::future<Status> saving_;
};

}  // namespace paxos::service::detail
