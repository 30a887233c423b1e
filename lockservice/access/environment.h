// What lockd and lockctl take from variables, and from options that variables fill. An environment
// file with CRLF, or a secret that was made from a file, leaves a line end on each value.
#pragma once

#include <string>
#include <string_view>

#include "lockservice/client/identity_io.h"
#include "quorate/result.h"
#include "service/program/arguments.h"

namespace lockservice::detail {

using paxos::cli::WithoutLineEnd;

// Without its line end. Empty if it is not set.
std::string Variable(const char* name);

// Takes the line end off each word of a command line, and drops the words that were only the end of
// a line or of a continued line. Returns how many are left.
int DropLineEnds(int argc, char** argv);

// The token in the text of a file or a variable. kInvalidArgument: it is not one line, or too long.
paxos::Result<std::string> TokenIn(std::string_view text);

// Fills what `files` lacks from LOCK_TLS and LOCK_AUTH_FILE.
IdentityFiles WithVariables(const IdentityFiles& files);
// As ReadIdentity, but without a token file the token is that in LOCK_AUTH, if there is one.
paxos::Result<ClientIdentity> ReadIdentityOrVariable(const IdentityFiles& files);

}  // namespace lockservice::detail
