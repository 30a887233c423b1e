#include "paxos/typed/shapes/compare.h"

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

namespace paxos::detail {
namespace {

using ShapeIds = std::vector<ShapeId>;

struct ShapeChange {
  std::string what{};
  std::string way_on{};
};

constexpr const char* kKeepPositions =
    "Keep each type at its position, and add new types at the end";

// Walks two graphs side by side. It does not recurse, since a client may have made `other`.
class ShapeComparison {
 public:
  // Whether `own` must have all that `other` has.
  enum class Other : std::uint8_t { kAgreed, kClient };

  ShapeComparison(const ProgramShapes& own, const ProgramShapes& other, Other role)
      : own_(own),
        other_(other),
        is_agreed_(role == Other::kAgreed),
        here_(is_agreed_ ? " in this program" : " on the server"),
        there_(is_agreed_ ? " in the cluster" : " in this client") {}

  [[nodiscard]] const std::optional<ShapeChange>& change() const { return change_; }
  [[nodiscard]] bool has_newer_reply() const { return has_newer_reply_; }

  void CompareKinds(KindList list) {
    const std::size_t count = std::min((own_.*list).size(), (other_.*list).size());
    for (std::size_t kind = 0; kind < count; ++kind) CompareKind(list, kind);
    if (count == (other_.*list).size()) return;
    Refuse(std::string("this program lacks the ") + WordFor(list) + " " +
               NameOfShape(other_, (other_.*list)[count].request),
           "Run a version that has it. To drop a kind, keep its position and retire it");
  }

  void CompareKind(KindList list, std::size_t kind) {
    const KindShape& own = (own_.*list)[kind];
    const KindShape& other = (other_.*list)[kind];
    // Only calls are in the log, so another kind may be retired and emptied at once.
    const bool is_gone = other.is_retired || (own.is_retired && list != &ProgramShapes::calls);
    if (is_gone || change_) return;
    const std::string title = std::string(WordFor(list)) + " " + NameOfShape(other_, other.request);
    ComparePosition(RequestsOf(own_.*list), RequestsOf(other_.*list), kind,
                    std::string("the variant of ") + WordFor(list) + "s");
    if (is_agreed_ && own.level > other.level) {
      Refuse(Contrast("the kLevel of the " + title, std::to_string(own.level),
                      std::to_string(other.level)),
             "Leave the kLevel of an existing kind as it is");
    }
    has_newer_version_ = false;
    CompareFrom(own.reply, other.reply,
                (own.reply == own.request ? "the " : "the reply to the ") + title);
    has_newer_reply_ = has_newer_version_;
    CompareFrom(own.request, other.request, "the " + title);
    if (change_ && own.is_retired && change_->way_on != kKeepPositions)
      change_->way_on = "Keep the fields and the Apply of a retired call for one upgrade";
  }

  void CompareFrom(ShapeId own, ShapeId other, std::string root) {
    if (change_) return;
    root_ = std::move(root);
    pending_.clear();
    Expect(own, other, "");
    for (; !pending_.empty() && !change_; pending_.pop_front()) CompareTypes(pending_.front());
  }

 private:
  struct Pending {
    ShapeId own = 0;
    ShapeId other = 0;
    std::string place{};  // such as "field 2 of Put". Empty at the root
  };

  static const char* WordFor(KindList list) {
    if (list == &ProgramShapes::events) return "event";
    return list == &ProgramShapes::calls ? "call" : "question";
  }
  static ShapeIds RequestsOf(const std::vector<KindShape>& kinds) {
    ShapeIds requests;
    for (const KindShape& kind : kinds) requests.push_back(kind.request);
    return requests;
  }

  void Refuse(std::string what, std::string way_on) {
    if (!change_) change_ = {std::move(what), std::move(way_on)};
  }
  void Expect(ShapeId own, ShapeId other, std::string place) {
    if (seen_.emplace(own, other).second) pending_.push_back({own, other, std::move(place)});
  }
  [[nodiscard]] std::string Within(const std::string& place) const {
    return place.empty() ? root_ : place + ", in " + root_ + ",";
  }
  [[nodiscard]] std::string Contrast(const std::string& subject, const std::string& own,
                                     const std::string& other) const {
    return subject + " is " + other + there_ + ", and " + own + here_;
  }
  [[nodiscard]] std::string AddFieldAdvice() const {
    const std::string level = std::to_string(std::uint64_t{other_.level} + 1);
    return "Keep the old fields as they are. Add a field as `quorate::Since<" + level +
           ">(field)`, and give the state machine a kLevel of " + level;
  }

  void CompareTypes(const Pending& pair) {
    const TypeShape& own = own_.types[pair.own];
    const TypeShape& other = other_.types[pair.other];
    const auto is_unknown = [](const TypeShape& type) {
      return type.kind == ShapeKind::kOpaque && type.form.empty();
    };
    if (is_unknown(own) || is_unknown(other)) return;
    if (own.kind != other.kind || own.form != other.form || own.number != other.number ||
        (own.kind != ShapeKind::kVariant && own.parts.size() != other.parts.size())) {
      return Refuse(Contrast(Within(pair.place), Spell(own_, pair.own), Spell(other_, pair.other)),
                    AddFieldAdvice());
    }
    if (own.kind == ShapeKind::kClass) return CompareVersions(pair);
    const std::size_t count = std::min(own.parts.size(), other.parts.size());
    for (std::size_t i = 0; i < count; ++i) {
      ComparePosition(own.parts, other.parts, i,
                      std::string("the ") + Name(own.kind) + " of " + Within(pair.place));
      Expect(own.parts[i], other.parts[i], pair.place);
    }
    if (!is_agreed_ || count == other.parts.size()) return;
    Refuse("the variant of " + Within(pair.place) + " lacks " +
               NameOfShape(other_, other.parts[count]) + here_,
           kKeepPositions);
  }

  // An enum keeps its name when its width changes.
  static std::string Spell(const ProgramShapes& shapes, ShapeId id) {
    const TypeShape& type = shapes.types[id];
    const bool has_both = !type.name.empty() && !type.form.empty();
    return NameOfShape(shapes, id) + (has_both ? " (" + type.form + ")" : "");
  }

  void CompareVersions(const Pending& pair) {
    const auto& own = own_.types[pair.own].versions;
    const auto& other = other_.types[pair.other].versions;
    const std::string name = NameOfShape(other_, pair.other);
    has_newer_version_ = has_newer_version_ || own.size() > other.size();
    for (std::size_t version = 0; version < std::min(own.size(), other.size()); ++version) {
      CompareFields(FieldsInForce(own[version]), other[version],
                    other.size() == 1 ? name : name + " at version " + std::to_string(version));
    }
    if (!is_agreed_ || own.size() >= other.size()) return;
    Refuse(Contrast("the class version of " + Within(name), std::to_string(own.size() - 1),
                    std::to_string(other.size() - 1)),
           "Run a version that has the newer fields of " + name);
  }

  // Nothing that was written in the other shapes has a field of a higher level.
  [[nodiscard]] ShapeIds FieldsInForce(ShapeIds fields) const {
    std::erase_if(fields, [this](ShapeId field) {
      return own_.types[field].kind == ShapeKind::kSince && own_.types[field].number > other_.level;
    });
    return fields;
  }

  void CompareFields(const ShapeIds& own, const ShapeIds& other, const std::string& name) {
    const auto is_unseen = [](const ProgramShapes& shapes, const ShapeIds& fields, std::size_t i) {
      return i < fields.size() && shapes.types[fields[i]].kind == ShapeKind::kUnseen;
    };
    for (std::size_t i = 0; i < std::max(own.size(), other.size()); ++i) {
      if (is_unseen(own_, own, i) || is_unseen(other_, other, i)) return;
      if (i == own.size() || i == other.size()) {
        return Refuse(Contrast("the number of fields of " + Within(name),
                               std::to_string(own.size()), std::to_string(other.size())),
                      AddFieldAdvice());
      }
      ComparePosition(own, other, i, Within(name));
      Expect(own[i], other[i], "field " + std::to_string(i + 1) + " of " + name);
    }
  }

  // Types of one shape can be told apart only by their names.
  void ComparePosition(const ShapeIds& own, const ShapeIds& other, std::size_t position,
                       const std::string& whole) {
    const std::string recorded = NameOfShape(other_, other[position]);
    const std::string found = NameOfShape(own_, own[position]);
    if (recorded == found) return;
    // A client's list may be very long, and a name is costly.
    const std::size_t looked_at = std::min(std::max(own.size(), other.size()), 2 * own.size() + 16);
    for (std::size_t i = 0; i < looked_at; ++i) {
      const std::string here = i < own.size() ? NameOfShape(own_, own[i]) : "";
      const std::string there = i < other.size() ? NameOfShape(other_, other[i]) : "";
      if (here == there) continue;
      // A client may have types that the server lacks, so either name may be the one that moved.
      if (here == recorded) return RefuseMove(recorded, whole, {.own = i, .other = position});
      if (there == found) return RefuseMove(found, whole, {.own = position, .other = i});
    }
  }
  struct Positions {
    std::size_t own = 0;
    std::size_t other = 0;
  };
  void RefuseMove(const std::string& name, const std::string& whole, Positions at) {
    Refuse(Contrast("the position of " + name + " in " + whole, std::to_string(at.own + 1),
                    std::to_string(at.other + 1)),
           kKeepPositions);
  }

  const ProgramShapes& own_;
  const ProgramShapes& other_;
  const bool is_agreed_;
  const std::string here_;
  const std::string there_;
  std::string root_;
  std::deque<Pending> pending_;
  std::set<std::pair<ShapeId, ShapeId>> seen_;
  std::optional<ShapeChange> change_;
  bool has_newer_version_ = false;
  bool has_newer_reply_ = false;
};

}  // namespace

Status CheckReads(const ProgramShapes& own, const ProgramShapes& agreed) {
  ShapeComparison comparison(own, agreed, ShapeComparison::Other::kAgreed);
  comparison.CompareKinds(&ProgramShapes::calls);
  comparison.CompareKinds(&ProgramShapes::questions);
  comparison.CompareKinds(&ProgramShapes::events);
  if (own.state && agreed.state) comparison.CompareFrom(*own.state, *agreed.state, "the state");
  const std::optional<ShapeChange>& change = comparison.change();
  if (!change) return Status::Ok();
  return {ErrorCode::kForeign, "this program would misread the cluster's data: " + change->what +
                                   ". " + change->way_on + ". The former version can still run"};
}

Result<ClientFit> CheckClientKind(const ProgramShapes& own, const ProgramShapes& client,
                                  KindList list, std::size_t kind) {
  if (kind >= (own.*list).size() || kind >= (client.*list).size() || (own.*list)[kind].is_retired)
    return ClientFit::kReadsReplies;  // the machine decides
  ShapeComparison comparison(own, client, ShapeComparison::Other::kClient);
  comparison.CompareKind(list, kind);
  if (const std::optional<ShapeChange>& change = comparison.change()) {
    return Status(ErrorCode::kInvalidArgument,
                  "the client's types are not those of the servers: " + change->what +
                      ". Build the client with the types of the servers. Nothing was done");
  }
  return comparison.has_newer_reply() ? ClientFit::kNeedsOlderReplies : ClientFit::kReadsReplies;
}

}  // namespace paxos::detail
