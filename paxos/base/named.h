#pragma once

namespace paxos {

// A member together with its name: what a type hands to an archive when it describes itself.
//
//   template <class Archive>
//   void serialize(Archive& ar, Ballot& b, unsigned /*version*/) {
//     ar & Named("round", b.round) & Named("node", b.node);
//   }
//
// The shape is Boost.Serialization's, so one description serves the wire, the log, JSON, the text
// of a transcript, and Boost's own archives (which want this type's is_wrapper,
// implementation_level and tracking_level specialised, and a serialize that makes an nvp of it;
// text and XML then work). The binary archives use the name only to say where damage was found.
template <class T>
struct NamedValue {
  const char* name;
  T& value;
};

// A const object, as Boost's archives demand of what they are handed by value.
template <class T>
constexpr const NamedValue<T> Named(const char* name, T& value) {
  return NamedValue<T>{name, value};
}

}  // namespace paxos

// The same in one line, for a type whose members have the names that archives show. Inside the
// type, write `friend` before it. It takes up to 40 members.
//
//   PAXOS_SERIALIZE(Ballot, round, node);
// clang-format off
// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are a type and names
#define PAXOS_SERIALIZE(Type, ...)                                                                \
  void serialize([[maybe_unused]] auto& archive, [[maybe_unused]] Type& described, unsigned) {    \
    __VA_OPT__(archive PAXOS_DETAIL_SCAN(PAXOS_DETAIL_MEMBERS(__VA_ARGS__));)                     \
  }                                                                                               \
  static_assert(true)

// A macro cannot call itself, but it can leave a call for the next scan of its result.
#define PAXOS_DETAIL_MEMBERS(member, ...)    \
  & ::paxos::Named(#member, described.member) \
  __VA_OPT__(PAXOS_DETAIL_LATER PAXOS_DETAIL_PARENTHESES (__VA_ARGS__))
#define PAXOS_DETAIL_LATER() PAXOS_DETAIL_MEMBERS
#define PAXOS_DETAIL_PARENTHESES ()
#define PAXOS_DETAIL_SCAN(...) PAXOS_DETAIL_13(PAXOS_DETAIL_13(PAXOS_DETAIL_13(__VA_ARGS__)))
#define PAXOS_DETAIL_13(...) PAXOS_DETAIL_4(PAXOS_DETAIL_4(PAXOS_DETAIL_4(__VA_ARGS__)))
#define PAXOS_DETAIL_4(...) PAXOS_DETAIL_1(PAXOS_DETAIL_1(PAXOS_DETAIL_1(__VA_ARGS__)))
#define PAXOS_DETAIL_1(...) __VA_ARGS__
// NOLINTEND(bugprone-macro-parentheses)
// clang-format on
