#include "lockservice/access/environment.h"

#include <cstdlib>

#include "lockservice/cluster_file/json_text.h"
#include "lockservice/protocol.h"

namespace lockservice::detail {

std::string Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : WithoutLineEnd(value);
}

int DropLineEnds(int argc, char** argv) {
  int kept = 0;
  for (int i = 0; i < argc; ++i) {
    const std::string word = WithoutLineEnd(argv[i]);
    const bool has_line_end = argv[i][word.size()] != '\0';
    if (i > 0 && has_line_end && (word.empty() || word == "\\")) continue;
    argv[i][word.size()] = '\0';
    argv[kept++] = argv[i];
  }
  return kept;
}

paxos::Result<std::string> TokenIn(std::string_view text) {
  if (text.contains('\0')) return paxos::Status(paxos::ErrorCode::kInvalidArgument, kNotUtf8);
  std::string token(WithoutByteOrderMark(text));
  token.erase(token.find_last_not_of(" \t\r\n") + 1);
  if (token.empty() || token.find_first_of("\r\n") != std::string::npos)
    return paxos::Status(paxos::ErrorCode::kInvalidArgument, "must have one line, with the token");
  if (token.size() <= kTokenBytesMax) return token;
  return paxos::Status(paxos::ErrorCode::kInvalidArgument, "has " + std::to_string(token.size()) +
                                                               " bytes; a token has at most " +
                                                               std::to_string(kTokenBytesMax));
}

IdentityFiles WithVariables(const IdentityFiles& files) {
  const auto given_or = [](const std::string& option, const char* variable) {
    const std::string given = WithoutLineEnd(option);
    return given.empty() ? Variable(variable) : given;
  };
  return {.tls_directory = given_or(files.tls_directory, "LOCK_TLS"),
          .token_file = given_or(files.token_file, "LOCK_AUTH_FILE")};
}

// No option takes the token itself: every user of the machine can read a command line.
paxos::Result<ClientIdentity> ReadIdentityOrVariable(const IdentityFiles& files) {
  paxos::Result<ClientIdentity> identity = ReadIdentity(files);
  const std::string text = Variable("LOCK_AUTH");
  if (!identity.has_value() || !files.token_file.empty() || text.empty()) return identity;
  const paxos::Result<std::string> token = TokenIn(text);
  if (!token.has_value()) return token.error().Annotate("LOCK_AUTH");
  identity->token = *token;
  return identity;
}

}  // namespace lockservice::detail
