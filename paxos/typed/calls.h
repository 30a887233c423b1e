// What the calls and questions of a typed machine (machine.h) see and return, and their bytes.
//
// A call or question is its place among the alternatives of `Call` or `Question`, and its value. A
// reply or answer is the byte 0 and its value, or the byte 1 alone if the machine cannot read what
// it was sent. The byte 2 alone says that the machine's database has undone the call.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <variant>
#include <vector>

#include "paxos/session/requests.h"
#include "paxos/session/state_machine.h"
#include "paxos/typed/call_archive.h"
#include "paxos/typed/shapes/agreed.h"

namespace paxos {

// What an Apply returns that may leave its call waiting: a reply, or kWaits.
template <class Reply>
struct MayWait : std::optional<Reply> {
  using std::optional<Reply>::optional;
};
inline constexpr std::nullopt_t kWaits = std::nullopt;

namespace detail {

inline constexpr char kUnderstood = 0;
inline constexpr char kNotUnderstood = 1;
inline constexpr char kUndone = 2;

}  // namespace detail

// Where in the log a function of the machine runs, and what it may do beside changing the state.
// Outside Apply there is no caller, and `session`, `seq` and `user` are empty.
class Context : public CallContext {
 public:
  // Names the call for Reply. Keep it in the state if the call waits.
  [[nodiscard]] CallKey call() const { return {session, seq}; }

  // Ends the wait of an earlier call, whose Apply returns MayWait<T>. Once for each call.
  template <class T>
  void Reply(const CallKey& to, const std::type_identity_t<T>& reply) {
    std::string bytes{detail::kUnderstood};
    Write(reply, &detail::ProgramShapes::calls, levels.machine, bytes);
    late_.push_back({to.session, to.seq, std::move(bytes)});
    late_types_.push_back(&typeid(T));
  }

  // Tells subscribers [E1], who read `data` with DecodeValue<T>, and any text as a std::string.
  template <class T>
  void Emit(std::string name, const T& data) {
    if constexpr (std::is_array_v<T> && std::is_convertible_v<const T&, std::string_view>) {
      const bool is_literal = std::string_view(data, sizeof data).find('\0') == sizeof data - 1;
      if (is_literal) return Emit(std::move(name), std::string(data));
    }
    if constexpr (std::is_same_v<T, std::string_view> || std::is_same_v<T, const char*>) {
      Emit(std::move(name), std::string(data));
    } else {
      EmittedEvent event{.name = std::move(name)};
      const unsigned newest =
          Write(data, &detail::ProgramShapes::events, levels.machine, event.data);
      if (newest > 0 && agreed_.shapes() != nullptr) AddOlderData(data, newest, event);
      events_.push_back(std::move(event));
    }
  }

 private:
  template <class Logic>
  friend class Typed;

  Context(const CallContext& where, std::uint32_t program_level, const detail::AgreedShapes& agreed,
          std::vector<EmittedEvent>& events)
      : CallContext(where), program_level_(program_level), agreed_(agreed), events_(events) {}

  // Appends to `bytes`, and returns the highest class version that the value has.
  template <class T>
  unsigned Write(const T& value, detail::KindList list, std::uint32_t level,
                 std::string& bytes) const {
    std::optional<detail::ShapeCursor> cursor = agreed_.CursorFor(list, typeid(T));
    detail::CallWriter<detail::kAnyLevel> writer(&bytes, level, cursor ? &*cursor : nullptr);
    if ((writer << value).newest_version() < program_level_) return writer.newest_version();
    throw std::logic_error(
        "a reply or event has a field that is Since<N>, or BOOST_CLASS_VERSION N - 1: give the "
        "machine a kLevel of at least N");
  }

  // [U3] A kept event does not say its type, so no server could write it anew for an older client.
  template <class T>
  void AddOlderData(const T& data, unsigned newest_version, EmittedEvent& event) const {
    for (std::uint32_t level = std::min(levels.machine - 1, newest_version); level > 0; --level) {
      std::string older;
      try {
        Write(data, &detail::ProgramShapes::events, level, older);
      } catch (const std::exception&) {
        return;  // its `serialize` has dropped that version
      }
      if (older != event.DataAt(level)) event.older_data[level] = std::move(older);
    }
  }

  std::uint32_t program_level_;
  const detail::AgreedShapes& agreed_;
  std::vector<EmittedEvent>& events_;
  std::vector<LateReply> late_;
  std::vector<const std::type_info*> late_types_;
};

namespace detail {

// `static constexpr std::uint32_t kLevel`, or 1.
template <class T>
constexpr std::uint32_t LevelOfType() {
  if constexpr (requires { T::kLevel; }) {
    return T::kLevel;
  } else {
    return 1;
  }
}

// `static constexpr bool kIsRetired`, or false.
template <class T>
constexpr bool IsRetired() {
  if constexpr (requires { T::kIsRetired; }) {
    return T::kIsRetired;
  } else {
    return false;
  }
}

// A single type is encoded like a variant of one, so that more can be appended later.
template <class T>
using AsVariant = std::conditional_t<shape::Variant<T>, T, std::variant<T>>;

template <class Logic, class Call>
inline constexpr bool kHasApply = requires(Logic& logic, const Call& call, Context& context) {
  logic.Apply(call, context);
}
|| requires(Logic& logic, const Call& call) { logic.Apply(call); };

template <class Logic, class Call>
auto InvokeApply(Logic& logic, const Call& call, Context& context) {
  constexpr bool kTakesContext = requires { logic.Apply(call, context); };
  constexpr bool kIsPlain = requires { logic.Apply(call); };
  static_assert(kTakesContext || kIsPlain || IsRetired<Call>(),
                "the machine needs `Apply(const T&)` or `Apply(const T&, paxos::Context&)` for "
                "each type T of its `Call`, and the one named above lacks it");
  if constexpr (kTakesContext) {
    return logic.Apply(call, context);
  } else if constexpr (kIsPlain) {
    return logic.Apply(call);
  }
}

template <class Returned>
struct ReplyIn {
  using type = std::conditional_t<std::is_void_v<Returned>, std::monostate, Returned>;
};
template <class Reply>
struct ReplyIn<MayWait<Reply>> {
  using type = Reply;
};

template <class Logic, class Call>
using ReturnedBy = decltype(InvokeApply(std::declval<Logic&>(), std::declval<const Call&>(),
                                        std::declval<Context&>()));

// The alternative of `Variant` that a `Given` is, or converts to.
template <class Variant, class Given, std::size_t kIndex = 0>
constexpr std::size_t AlternativeFor() {
  if constexpr (kIndex == std::variant_size_v<Variant>) {
    static_assert(kIndex == 1, "this type is none of the machine's `Call` or `Question`");
    return 0;
  } else if constexpr (std::is_same_v<std::variant_alternative_t<kIndex, Variant>, Given>) {
    return kIndex;
  } else {
    return AlternativeFor<Variant, Given, kIndex + 1>();
  }
}
template <class Choices, class Given>
using Chosen =
    std::variant_alternative_t<AlternativeFor<AsVariant<Choices>, Given>(), AsVariant<Choices>>;

template <class Choices, class Given>
std::string EncodeChoice(const Given& given) {
  std::string bytes = Encode(AlternativeFor<AsVariant<Choices>, Given>());
  const Chosen<Choices, Given>& chosen = given;
  AppendInOldestVersions(chosen, bytes);
  return bytes;
}

}  // namespace detail

// What the caller gets. For an Apply that returns nothing it is std::monostate.
template <class Logic, class Call>
using ReplyTo = typename detail::ReplyIn<
    detail::ReturnedBy<Logic, detail::Chosen<typename Logic::Call, Call>>>::type;
template <class Logic, class Question>
using AnswerTo = std::remove_cvref_t<decltype(std::declval<const Logic&>().Answer(
    std::declval<const detail::Chosen<typename Logic::Question, Question>&>()))>;

// ---- the bytes, for the simulator and for clients of your own

template <class Logic, class Call>
std::string EncodeCall(const Call& call) {
  return detail::EncodeChoice<typename Logic::Call>(call);
}
template <class Logic, class Question>
std::string EncodeQuestion(const Question& question) {
  return detail::EncodeChoice<typename Logic::Question>(question);
}
// As a variant, also if `Call` is a single type.
template <class Logic>
auto DecodeCall(std::string_view bytes) {
  return DecodeValue<detail::AsVariant<typename Logic::Call>>(bytes);
}

// Of a reply or an answer.
template <class T>
Result<T> DecodeReply(std::string_view bytes) {
  if (bytes == std::string_view(&detail::kNotUnderstood, 1)) {
    return Status(ErrorCode::kInvalidArgument,
                  "the servers cannot read this. If it is new, or has a new field, "
                  "upgrade all servers first, and release any `quoratectl hold`. Otherwise they "
                  "run another machine. Nothing was done")
        .WithoutEffect();
  }
  if (bytes == std::string_view(&detail::kUndone, 1)) {
    return Status(ErrorCode::kInvalidArgument,
                  "the database has refused a statement of this call, as it does if a value breaks "
                  "a constraint, and the program has not handled that. Nothing was done")
        .WithoutEffect();
  }
  Result<T> reply = Status(ErrorCode::kDamaged, "it is not of a typed machine");
  if (bytes.starts_with(detail::kUnderstood)) reply = DecodeValue<T>(bytes.substr(1));
  if (reply) return reply;
  return Status(ErrorCode::kForeign,
                "the servers have replied, but this program cannot read that, so it may need an "
                "upgrade: " +
                    reply.error().message());
}

}  // namespace paxos
