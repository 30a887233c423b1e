// The shapes of a typed machine, as its servers and its clients have them [U3]. Each is found once
// in a process.
#pragma once

#include <exception>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>

#include "paxos/typed/calls.h"
#include "paxos/typed/shapes/call_shapes.h"
#include "paxos/typed/shapes/cursor.h"
#include "paxos/typed/state/shapes.h"

namespace paxos::detail {

template <class Logic, class Question>
struct AnswerOf {
  using type = std::monostate;  // of a retired question
};
template <class Logic, class Question>
requires(!IsRetired<Question>()) struct AnswerOf<Logic, Question> {
  using type = std::remove_cvref_t<decltype(std::declval<const Logic&>().Answer(
      std::declval<const Question&>()))>;
};

// Calls `visit` with the types of the request and of the reply, for each kind in its order.
template <class Logic, class Visit>
void ForEachCall(const Visit& visit) {
  [&]<class... Calls>(std::type_identity<std::variant<Calls...>> /*all*/) {
    (visit.template operator()<Calls, typename ReplyIn<ReturnedBy<Logic, Calls>>::type>(), ...);
  }(std::type_identity<AsVariant<typename Logic::Call>>{});
}
template <class Logic, class Visit>
void ForEachQuestion([[maybe_unused]] const Visit& visit) {
  if constexpr (requires { typename Logic::Question; }) {
    [&]<class... Asked>(std::type_identity<std::variant<Asked...>> /*all*/) {
      (visit.template operator()<Asked, typename AnswerOf<Logic, Asked>::type>(), ...);
    }(std::type_identity<AsVariant<typename Logic::Question>>{});
  }
}

template <class Request, class Reply>
KindShape AddKind(ShapeBuilder& builder) {
  return {.request = FieldProbe<ShapeUse::kRequest>::AddShape<Request>(builder),
          .reply = FieldProbe<ShapeUse::kReply>::AddShape<Reply>(builder),
          .level = LevelOfType<Request>(),
          .is_retired = IsRetired<Request>()};
}

template <class Event>
KindShape AddEvent(ShapeBuilder& builder) {
  const ShapeId id = FieldProbe<ShapeUse::kReply>::AddShape<Event>(builder);
  return {.request = id, .reply = id, .is_retired = IsRetired<Event>()};
}

template <class Logic>
ShapeBuilder BuildKinds() {
  ShapeBuilder builder;
  builder.shapes().level = LevelOfType<Logic>();
  ForEachCall<Logic>([&]<class Call, class Reply>() {
    KindShape kind = AddKind<Call, Reply>(builder);
    // Without its Apply it must fit no call that is still in force, even one without fields.
    if constexpr (!kHasApply<Logic, Call>) {
      kind.reply = builder.Add(typeid(void), ShapeUse::kReply, [] {
        return TypeShape{.kind = ShapeKind::kLeaf, .form = "missing"};
      });
    }
    builder.shapes().calls.push_back(kind);
  });
  ForEachQuestion<Logic>([&]<class Question, class Answer>() {
    const KindShape kind = AddKind<Question, Answer>(builder);
    builder.shapes().questions.push_back(kind);
  });
  if constexpr (requires { typename Logic::Emitted; }) {
    [&]<class... Events>(std::type_identity<std::variant<Events...>> /*all*/) {
      builder.shapes().events = {AddEvent<Events>(builder)...};
    }(std::type_identity<AsVariant<typename Logic::Emitted>>{});
  }
  return builder;
}

// As OwnShapes::Rewrite. What is no such reply stays as it is.
template <class Reply>
std::string RewriteReply(std::string_view reply, [[maybe_unused]] ShapeCursor& cursor) {
  if constexpr (!LeafValue<Reply> && !std::is_pointer_v<Reply> &&
                std::is_default_constructible_v<Reply>) {
    if (!reply.starts_with(kUnderstood)) return std::string(reply);
    try {
      const auto value = std::make_unique<Reply>();
      CallReader<kAnyLevel> reader(reply.substr(1), kAnyLevel);
      if (!(reader >> *value).Finish().ok()) return std::string(reply);
      // It gains no field that the level of the log has left out.
      std::string older{kUnderstood};
      CallWriter<kAnyLevel>(&older, reader.newest_version() + 1, &cursor) << *value;
      return older;
    } catch (const std::exception&) {
      return std::string(reply);  // its `serialize` has dropped the client's version
    }
  }
  return std::string(reply);
}

// These two are never destroyed, since the threads of a global Service may use them during `exit`.
template <class Logic>
const OwnShapes& ShapesOfServer() {
  static const OwnShapes* const own = [] {
    ShapeBuilder builder = BuildKinds<Logic>();
    if constexpr (!std::is_base_of_v<DiskState, Logic>) AddStateShape<Logic>(builder);
    auto* built = new OwnShapes{builder.shapes(), EncodeShapes(builder.shapes()), builder.types()};
    ForEachCall<Logic>(
        [&]<class Call, class Reply>() { built->rewrite_reply.push_back(&RewriteReply<Reply>); });
    ForEachQuestion<Logic>([&]<class Question, class Answer>() {
      built->rewrite_answer.push_back(&RewriteReply<Answer>);
    });
    return built;
  }();
  return *own;
}

// Encoded, and without the state.
template <class Logic>
const std::string& ShapesOfClient() {
  static const std::string* const encoded =
      new std::string(EncodeShapes(BuildKinds<Logic>().shapes()));
  return *encoded;
}

}  // namespace paxos::detail
