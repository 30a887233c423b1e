#include "lockservice/doors/zookeeper/four_letters.h"

#include <fmt/format.h>

#include <algorithm>

namespace lockservice::doors::zookeeper {

bool IsFourLetterWord(std::string_view bytes) {
  return bytes.size() == 4 &&
         std::ranges::all_of(bytes, [](char c) { return c >= 'a' && c <= 'z'; });
}

// Clients choose their requests by the version.
std::string AnswerFourLetters(std::string_view word, const DoorContext& context) {
  const std::string version = "3.8.0-quorate";
  const ServerFacts facts = context.overview.facts();
  const bool is_ready = facts.verdict().is_ready && context.gateway.CheckReady().ok();
  if (word == "ruok") return "imok";
  if (word == "isro") return is_ready ? "rw" : "null";
  if (word == "envi") return "Environment:\nzookeeper.version=" + version + "\n";
  if (word != "srvr" && word != "stat" && word != "mntr") {
    context.warn(
        "of ZooKeeper's four-letter words, only ruok, isro, envi, mntr, srvr and stat are offered");
    return std::string(word) + " is not executed, since Quorate does not offer it.\n";
  }
  if (!is_ready) return "This ZooKeeper instance is not currently serving requests\n";
  std::string mode = facts.status.role == "leader" ? "leader" : "follower";
  if (facts.member_role == paxos::MemberRole::kReadReplica) mode = "observer";
  if (word == "mntr") return fmt::format("zk_version\t{}\nzk_server_state\t{}\n", version, mode);
  return "Zookeeper version: " + version + "\nMode: " + mode + "\n";
}

}  // namespace lockservice::doors::zookeeper
