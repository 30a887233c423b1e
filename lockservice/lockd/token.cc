// lockd token: a secret for a user, and its digest for the access file.
#include <iostream>
#include <string>

#include "lockservice/access/secrets.h"
#include "lockservice/lockd/lockd.h"
#include "storage/files/new_file.h"

namespace lockservice {

ExitCode MakeToken(const TokenFlags& flags) {
  const paxos::Result<std::string> token = DrawToken();
  if (!token.has_value()) return Complain(token.error());
  if (flags.out.empty()) {
    std::cout << "token:  " << *token << "\ndigest: ";
  } else if (const paxos::Status written =
                 paxos::storage::detail::WriteNewFile(flags.out, 0600, *token + '\n');
             !written.ok()) {
    return Complain(written);
  }
  if (std::cout << DigestOfToken(*token) << '\n' << std::flush) return ExitCode::kOk;
  return Complain({paxos::ErrorCode::kIo, "the output could not be written"});
}

}  // namespace lockservice
