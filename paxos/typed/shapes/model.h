// The *shapes* of a program [U3]: what `serialize` visits in each of its calls, questions,
// replies and events, and in its state. They are a graph, so that a type may contain itself.
//
//   struct Put { std::string key; std::vector<int> values; };     void Apply(const Put&);
//
//   calls   {request 0, reply 4}
//   types   0 class Put, version 0: {1, 2}    1 leaf "string"    2 container "sequence" of {3}
//           3 leaf "int32"                    4 leaf "nothing"
//
// Encoded shapes stand in the log and in snapshots, and clients send them. They are a byte for the
// version of the format, 1, and then ProgramShapes as paxos/codec/archive.h encodes it. So the
// numbers of the kinds, and the words in `form`, never change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/codec/archive.h"

namespace paxos::detail {

// An index into ProgramShapes::types.
using ShapeId = std::uint32_t;

enum class ShapeKind : std::uint8_t {
  kLeaf = 0,
  kContainer = 1,  // any number of its one part: an optional, a sequence, a set, a map of pairs
  kArray = 2,      // its one part, `number` times
  kTuple = 3,      // its parts
  kVariant = 4,    // one of its parts
  kClass = 5,      // the fields of one of its `versions`
  kPointer = 6,    // to its one part
  kOpaque = 7,     // nothing is known of it, unless it has a `form`
  kSince = 8,      // a field of the state, its one part, that exists from level `number` on
  kUnseen = 9,     // ends the fields of a class whose `serialize` threw. Any fields may follow
};
constexpr bool IsKnown(ShapeKind kind) { return kind <= ShapeKind::kUnseen; }
const char* Name(ShapeKind kind);

struct TypeShape {
  ShapeKind kind = ShapeKind::kOpaque;
  // What the bytes mean, such as "int32" or "set". Another form is another type.
  std::string form{};
  // The unqualified name of a class, an enum or an id. Another name is a rename.
  std::string name{};
  std::uint64_t number = 0;
  std::vector<ShapeId> parts{};
  std::vector<std::vector<ShapeId>> versions{};  // the fields at each class version, from 0
  friend bool operator==(const TypeShape&, const TypeShape&) = default;
  friend PAXOS_SERIALIZE(TypeShape, kind, form, name, number, parts, versions);
};

// One alternative of the machine's `Call`, `Question` or `Emitted`.
struct KindShape {
  ShapeId request = 0;
  ShapeId reply = 0;
  std::uint32_t level = 1;  // it is refused below this machine level
  bool is_retired = false;  // it is refused
  friend bool operator==(const KindShape&, const KindShape&) = default;
  friend PAXOS_SERIALIZE(KindShape, request, reply, level, is_retired);
};

struct ProgramShapes {
  std::uint32_t level = 1;  // the machine's kLevel
  std::vector<TypeShape> types{};
  std::vector<KindShape> calls{};
  std::vector<KindShape> questions{};
  std::vector<KindShape> events{};  // each has its type as the request and as the reply
  std::optional<ShapeId> state{};   // none: it is on disk, or these are the shapes of a client
  friend bool operator==(const ProgramShapes&, const ProgramShapes&) = default;
  friend PAXOS_SERIALIZE(ProgramShapes, level, types, calls, questions, events, state);
};

inline constexpr std::size_t kShapesBytesMax = std::size_t{1} << 20;

std::string EncodeShapes(const ProgramShapes& shapes);
// Takes bytes from strangers. Each id of the result is in range, and each type has the parts that
// its kind needs. kForeign: a newer release has written them. kDamaged otherwise.
Result<ProgramShapes> DecodeShapes(std::string_view bytes);

// Such as "Put" or "sequence<int32>". A long one is cut short.
std::string NameOfShape(const ProgramShapes& shapes, ShapeId id);

}  // namespace paxos::detail
