// Whether two programs mean the same by the same bytes [U3].
//
// Refused: a field of another type, a field more or less at one class version, and a recorded name
// at another position. Harmless: an unknown name with the same shape, which is a rename, an
// alternative at the end of a variant, a higher class version, and a field of a higher level.
#pragma once

#include <cstddef>

#include "paxos/typed/shapes/model.h"

namespace paxos::detail {

// kForeign: `own` would misread something that was written in the `agreed` shapes. The message
// names the type, the change and the way on.
Status CheckReads(const ProgramShapes& own, const ProgramShapes& agreed);

// The calls, the questions or the events of a program.
using KindList = std::vector<KindShape> ProgramShapes::*;

// A client may be older or newer than a server, so only what both have is compared.
enum class ClientFit : std::uint8_t {
  kReadsReplies,
  kNeedsOlderReplies,  // the server's reply may have a class version that the client lacks
};
// kInvalidArgument: one of them would misread the request or the reply of that kind.
Result<ClientFit> CheckClientKind(const ProgramShapes& own, const ProgramShapes& client,
                                  KindList list, std::size_t kind);

}  // namespace paxos::detail
