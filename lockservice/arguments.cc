#include "lockservice/arguments.h"

#include "lockservice/token.h"

namespace lockservice {

using paxos::Status;
using paxos::cli::BadWord;

Reader TokenInto(std::uint64_t& value) {
  return [&value](const std::string& word) {
    const Status status = NumberInto(value)(word);
    return status.ok() ? ValidateToken(Token(value)) : status;
  };
}

Reader LockNameInto(std::string& value) {
  return [&value](const std::string& word) {
    value = word;
    if (word.empty()) return BadWord("is empty; is a variable unset?");
    if (word.size() <= kNameBytesMax) return Status::Ok();
    return BadWord("has " + std::to_string(word.size()) + " bytes; a lock's name has at most " +
                   std::to_string(kNameBytesMax));
  };
}

Reader NoteInto(std::string& value) {
  return [&value](const std::string& word) {
    value = word;
    if (word.size() <= kNoteBytesMax) return Status::Ok();
    return BadWord("has " + std::to_string(word.size()) + " bytes; a note has at most " +
                   std::to_string(kNoteBytesMax));
  };
}

}  // namespace lockservice
