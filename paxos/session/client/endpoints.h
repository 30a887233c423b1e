// The addresses at which a client looks for its servers, and the order in which it tries them.
//
// It has those that its user gave, which it never forgets, and those that it has learned: from a
// list of the cluster's members, or because a server named them as the leader's. They take turns.
//
// An address is set aside if the list lacks it, or if it is in no list and takes no connection. A
// dead machine costs a whole connect timeout, so such addresses get their turns only when all
// others have failed, or when the search has lasted for a while. They come back when they take a
// connection. A client that has learned nothing new sets nothing aside.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/time.h"

namespace paxos {

class ClientEndpoints {
 public:
  // What is beyond these is not learned, except that a new hint replaces the one tried longest ago.
  static constexpr std::size_t kListedMax = 64;
  static constexpr std::size_t kHintedMax = 8;
  static constexpr std::size_t kAddressBytesMax = 300;

  // `given` are tried in their order. When a search has lasted for `patience`, every second attempt
  // goes to an address that was set aside. `seed` decides where new addresses join the turn.
  ClientEndpoints(const std::vector<std::string>& given, Duration patience, std::uint64_t seed);

  // Whose turn it is. It becomes the current address.
  std::string TakeNext(Instant now);
  // A server has named `address` as the leader's. It becomes the current address, out of turn.
  void TakeHint(const std::string& address);
  // The cluster's servers, which replace all that was learned before. An empty list is ignored.
  void SetListed(const std::vector<std::string>& addresses);

  // Of the attempt at the current address.
  void OnReached();
  void OnUnreachable();
  // The current address goes to the end of the turn.
  void TryLast();
  // The current address was reached only through the server at `address`. That one becomes the
  // current address, and has the next turn.
  void OnRelayedBy(const std::string& address);
  // The search is over.
  void OnProgress() { searches_since_.reset(); }

  // It was given, is in no list, and too few were given for each server to have one.
  [[nodiscard]] bool IsLikelyABalancer(const std::string& address) const;
  // Where a client at `own` may find another server, the most promising address first. A given
  // address that is in no list may be that of a balancer, so `own` may be among them.
  [[nodiscard]] std::vector<std::string> Others(const std::string& own) const;

  // The current address was set aside, and was tried between two others that are not.
  [[nodiscard]] bool is_on_detour() const { return is_on_detour_; }

 private:
  struct Entry {
    std::string address{};
    bool is_given = false;
    bool is_listed = false;
    bool is_aside = false;
    bool has_failed = false;  // its last attempt got no connection
  };
  using Entries = std::vector<Entry>;

  Entries::iterator Find(const std::string& address);
  Entries::iterator Choose(Instant now);
  Entries::iterator Add(const std::string& address);
  void MoveToBack(Entries::iterator entry);
  [[nodiscard]] bool HasLearned() const;

  Entries entries_;  // the one whose turn was longest ago is first
  Duration patience_;
  Random random_;
  std::string current_;
  std::optional<Instant> searches_since_;
  bool is_in_turn_ = false;  // the current address was no hint
  bool is_on_detour_ = false;
  bool wants_given_ = false;  // for the next turn
};

}  // namespace paxos
