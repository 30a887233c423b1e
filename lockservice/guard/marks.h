// What a guard remembers: the highest token that has entered in each mode. While only exclusive
// holders have entered, the file has format 1, which every version reads:
//
//   quorate guard, format 1        quorate guard, format 2
//   token 281474976710657          S 9                 one line for each mode that has entered,
//   checksum 31b06cf9              X 7                 in the order of kModes
//                                  checksum ........   CRC-32C of the lines above, in hexadecimal
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "lockservice/objects/exclusive.h"
#include "lockservice/objects/mode.h"
#include "quorate/result.h"

namespace lockservice {

using GuardMarks = std::map<Mode, Token>;

// Whether they fit format 1.
bool IsOnlyExclusive(const GuardMarks& marks);
// The highest mark of the modes that exclude `mode`; 0 if there is none. Lower tokens are stale.
Token MarkAgainst(const GuardMarks& marks, Mode mode);

std::string GuardMarksText(const GuardMarks& marks);
// Reads both formats. kDamaged if the text is neither.
paxos::Result<GuardMarks> ParseGuardMarks(std::string_view text);

// The same for format 1 alone.
std::string GuardFileText(Token token);
paxos::Result<Token> ParseGuardFile(std::string_view text);

}  // namespace lockservice
