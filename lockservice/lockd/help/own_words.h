// The library's messages know nothing of lockd. Where one says what to do, this adds how a user of
// lockd does it.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace lockservice {

inline std::string WithOwnWords(std::string message) {
  // What the library says, and what is put behind it.
  constexpr std::pair<std::string_view, std::string_view> kAdditions[] = {
      {"when the node is initialised", ", by `lockd init`"},
      {"Node::ChangeMembers", ", or `lockctl member`"},
      {"start both with the same founders and alpha", ", from the same cluster file"},
      {"compare the cluster ids and the peers of both", " in their cluster files"},
      {"check the addresses of the peers", " in the cluster file"},
  };
  for (const auto& [phrase, addition] : kAdditions) {
    const std::size_t at = message.find(phrase);
    if (at != std::string::npos) message.insert(at + phrase.size(), addition);
  }
  return message;
}

}  // namespace lockservice
