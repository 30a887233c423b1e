#include "lockservice/lockd/directory/advice.h"

#include <algorithm>
#include <cctype>
#include <string_view>

#include "lockservice/lockd/help/own_words.h"

namespace lockservice {

std::string ShellWord(const std::string& text) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("-_./:,=@+%").find(c) != std::string_view::npos;
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return text;
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

std::string EndpointsOf(const std::vector<ClusterNode>& nodes, paxos::NodeId self) {
  std::string endpoints;
  for (const ClusterNode& node : nodes) {
    if (node.id != self) endpoints += (endpoints.empty() ? "" : ",") + ShortText(node.client);
  }
  return endpoints.empty() ? Patient{}.endpoints : endpoints;
}

std::string ReplaceCommand(const Patient& patient) {
  return "lockd join --dir " + ShellWord(patient.directory) + " --replace " +
         ShellWord(patient.name) + " --endpoints " + ShellWord(patient.endpoints);
}

paxos::Status WithAdvice(const paxos::Status& why, const Patient& patient) {
  const bool is_gone = why.code() == paxos::ErrorCode::kNotFound;
  if (why.ok()) return why;
  const std::string message = WithOwnWords(why.message());
  if (!is_gone && why.code() != paxos::ErrorCode::kDamaged) return why.WithMessage(message);
  const bool is_second = why.reason() == paxos::ErrorReason::kEmptyDisk;
  const char* const when =
      is_second ? "It is empty: check the path, and that its volume is mounted. If the disk that "
                  "has voted is lost, this"
      : is_gone ? "If the disk is lost, this"
                : "This";
  return why.WithMessage(
      message + ". `lockd doctor " + ShellWord(patient.directory) +
      "` says more, also what to do if no majority runs. " + when +
      " brings the server back as a new member while a majority runs: " + ReplaceCommand(patient));
}

std::string RemovedText(const std::string& directory) {
  return "this server was removed from its cluster, and cannot serve again. Disable its service. "
         "`lockd doctor " +
         ShellWord(directory) + "` says how the machine can join as a new member";
}

}  // namespace lockservice
