#include "lockservice/doors/zookeeper/writing.h"

#include <algorithm>
#include <array>
#include <utility>

#include "lockservice/doors/zookeeper/recipes.h"

namespace lockservice::doors::zookeeper {
namespace {

// The flags of a create. The first two are bits of the modes below kContainerMode.
constexpr std::int32_t kEphemeralBit = 1;
constexpr std::int32_t kSequentialBit = 2;
constexpr std::int32_t kContainerMode = 4;

Verdict ChangeOfBuiltIn() {
  return {Code::kBadArguments, "the root, /zookeeper and the nodes below that cannot be changed"};
}

Verdict CheckData(std::optional<std::string_view> data) {
  if (data.value_or("").size() <= kValueBytesMax) return {};
  return {Code::kBadArguments,
          "a node has at most " + std::to_string(kValueBytesMax >> 10) + " KiB of data"};
}

Verdict VerdictOfFault(EditFault fault) {
  switch (fault) {
    case EditFault::kExists:
      return {Code::kNodeExists};

    case EditFault::kNoParent:
      return {Code::kNoNode};
    case EditFault::kParentHasLease:
      return {Code::kNoChildrenForEphemerals};
    case EditFault::kHasChildren:
      return {Code::kNotEmpty};
    case EditFault::kWriteLocked:
      return {Code::kNoAuth,
              "a node that stands for another door's holder cannot be changed; it goes by itself"};
    case EditFault::kSecondClaim:
    case EditFault::kTooLarge:
      return {Code::kBadArguments, Name(fault)};
    default:
      return {Code::kSystemError, Name(fault)};
  }
}

bool IsCreate(Op op) {
  return op == Op::kCreate || op == Op::kCreate2 || op == Op::kCreateContainer;
}

}  // namespace

bool IsWrite(Op op) {
  return IsCreate(op) || op == Op::kDelete || op == Op::kSetData || op == Op::kCheck ||
         op == Op::kMulti;
}

const KeyRecord* NewContenderOf(const Edited& edited) {
  for (const StepResult& result : edited.results) {
    for (const KeyRecord& node : result.page.keys) {
      if (node.HasClaim() && node.writes == 1 && (node.Waits() || node.token == edited.revision))
        return &node;
    }
  }
  return nullptr;
}

// ---- from the request to the edit -----------------------------------------------------------

Writing::Writing(Op op, Reader& in, const Tree& tree, LeaseId session)
    : is_multi_(op == Op::kMulti), session_(session) {
  is_multi_ ? AddMulti(in, tree) : Add(op, in, tree);
  if (in.ok()) return;
  is_refused_whole_ = true;
  refusal_ = Malformed();
}

void Writing::AddMulti(Reader& in, const Tree& tree) {
  while (in.ok()) {
    const auto op = static_cast<Op>(in.Int());
    const bool is_last = in.Bool();
    in.Int();
    if (is_last) return;
    if (!IsWrite(op) || op == Op::kMulti) {
      is_refused_whole_ = true;
      refusal_ = {Code::kUnimplemented, "a multi has only create, delete, setData and check"};
      return;
    }
    if (parts_.size() == kEditPartsMax) {
      is_refused_whole_ = true;
      refusal_ = {Code::kBadArguments,
                  "a multi has at most " + std::to_string(kEditPartsMax) + " operations"};
      return;
    }
    Add(op, in, tree);
  }
}

void Writing::Add(Op op, Reader& in, const Tree& tree) {
  parts_.push_back({op});
  Verdict verdict = IsCreate(op) ? AddCreate(in, tree) : AddChange(op, in, tree);
  parts_.back().end = edit_.steps.size();
  if (verdict.ok() || !refusal_.ok()) return;
  refusal_ = std::move(verdict);
  refused_part_ = parts_.size() - 1;
}

PutKey Writing::PutOf(std::string name, std::optional<std::string_view> data) {
  parts_.back().data_size = data.value_or("").size();
  return {.name = std::move(name),
          .bytes = std::string(data.value_or("")),
          .flags = data ? 0 : kNullData,
          .shows = PutShows::kWrittenWithoutBytes};
}

Verdict Writing::AddCreate(Reader& in, const Tree& tree) {
  const std::string path(in.Text());
  const std::optional<std::string_view> data = in.Nullable();
  const Verdict acl = CheckAcl(in);
  const std::int32_t mode = in.Int();
  if (mode < 0 || mode > kContainerMode) return {Code::kUnimplemented, "a node has no TTL here"};
  const bool is_sequential = (mode & kSequentialBit) != 0;
  const bool is_ephemeral = (mode & kEphemeralBit) != 0;
  for (const Verdict& verdict :
       {CheckPath(is_sequential ? path + '0' : path), acl, CheckData(data)})
    if (!verdict.ok()) return verdict;
  if (!is_sequential && IsBuiltIn(NameOf(path))) return {Code::kNodeExists};
  if (path.starts_with("/zookeeper/")) return ChangeOfBuiltIn();

  PutKey put = PutOf(path, data);
  put.lease = is_ephemeral ? session_ : LeaseId{};
  put.kind = mode == kContainerMode ? KeyKind::kContainer : KeyKind::kPlain;
  put.is_sequential = is_sequential;
  if (is_ephemeral)
    put.claim = is_sequential ? ClaimOfContender(path, session_) : ClaimOfDowngrade(path, tree);

  edit_.steps.emplace_back(std::move(put));
  return {};
}

// Curator's writer becomes a reader by a plain ephemeral node with the number of its own. That node
// shares the writer's hold, or another door's waiter would enter beside the reader.
std::optional<KeyClaim> Writing::ClaimOfDowngrade(std::string_view name, const Tree& tree) {
  if (name.size() < kSequenceDigits) return std::nullopt;
  const std::size_t number = name.size() - kSequenceDigits;
  if (!name.substr(0, number).ends_with(kCuratorReader)) return std::nullopt;
  if (!ephemerals_) tree.ListEphemerals(session_, ephemerals_.emplace());
  const std::string ending = std::string(kCuratorWriter).append(name.substr(number));
  for (const KeyRecord& node : *ephemerals_) {
    const bool is_granted = node.HasClaim() && !node.Waits();
    if (is_granted && node.name.ends_with(ending) && ParentOf(node.name) == ParentOf(name))
      return KeyClaim{.lock = LockOf(name), .token = node.token};
  }
  return std::nullopt;
}

Verdict Writing::AddChange(Op op, Reader& in, const Tree& tree) {
  const std::string_view path = in.Text();
  const std::optional<std::string_view> data = op == Op::kSetData ? in.Nullable() : std::nullopt;
  const std::int32_t version = in.Int();
  for (const Verdict& verdict : {CheckPath(path), CheckData(data)})
    if (!verdict.ok()) return verdict;
  const std::string name = NameOf(path);
  if (IsBuiltIn(name) && op != Op::kCheck) return ChangeOfBuiltIn();
  if (IsBuiltIn(name))
    return {version == kAnyVersion || version == 0 ? Code::kOk : Code::kBadVersion};

  Require({{name}, KeyField::kWrites, Relation::kGreater, 0}, Code::kNoNode);
  // [S32] To delete the contender of another session is to break its lock.
  if (op == Op::kDelete && MayBeContender(name) && !tree.MayBreak(LockOf(name))) {
    edit_.steps.emplace_back(Branch{{{{name}, KeyField::kLease, Relation::kGreater, 0}}, 1});
    Require({{name}, KeyField::kLease, Relation::kEqual, session_.value()}, Code::kNoAuth);
  }
  const std::uint64_t writes = std::uint64_t{static_cast<std::uint32_t>(version)} + 1;
  if (version != kAnyVersion)
    Require({{name}, KeyField::kWrites, Relation::kEqual, writes}, Code::kBadVersion);
  if (op == Op::kDelete) edit_.steps.emplace_back(DeleteKeys{{name}});
  if (op == Op::kSetData) edit_.steps.emplace_back(PutOf(name, data));
  return {};
}

void Writing::Require(CompareKeys comparison, Code otherwise) {
  if_unmet_[edit_.steps.size()] = otherwise;
  edit_.steps.emplace_back(std::move(comparison));
}

std::optional<EditKeys> Writing::TakeEdit() {
  if (!refusal_.ok()) return std::nullopt;
  return std::move(edit_);
}

// ---- from the result to the reply -----------------------------------------------------------

Verdict Writing::AnswerRefusal(Writer& out) const {
  return is_refused_whole_ ? refusal_ : Fail(refused_part_, refusal_, out);
}

Verdict Writing::Answer(const Edited& edited, Writer& out) const {
  if (edited.fault != EditFault::kNone) {
    const auto failed = std::ranges::upper_bound(parts_, edited.failed_step, {}, &Part::end);
    const bool is_unmet = edited.fault == EditFault::kUnmet;
    return Fail(static_cast<std::size_t>(failed - parts_.begin()),
                is_unmet ? Verdict{if_unmet_.at(edited.failed_step)} : VerdictOfFault(edited.fault),
                out);
  }
  for (const Part& part : parts_) WriteResult(part, edited, out);
  if (is_multi_) WriteMultiEnd(out);
  return {};
}

void Writing::WriteResult(const Part& part, const Edited& edited, Writer& out) const {
  if (is_multi_)
    WriteMultiHeader(out, part.op == Op::kCreateContainer ? Op::kCreate2 : part.op, Code::kOk);
  if (part.op == Op::kDelete || part.op == Op::kCheck) return;
  const KeyRecord& node = edited.results.at(part.end - 1).page.keys.at(0);
  if (IsCreate(part.op)) out.Text(node.name);
  if (part.op != Op::kCreate) WriteStat(out, node, part.data_size);
}

Verdict Writing::Fail(std::size_t failed, Verdict verdict, Writer& out) const {
  if (!is_multi_) return verdict;
  for (std::size_t i = 0; i < parts_.size(); ++i) {
    const Code code = i < failed ? Code::kOk : i == failed ? verdict.code : Code::kRolledBack;
    WriteMultiHeader(out, Op::kError, code).Int(code);
  }
  WriteMultiEnd(out);
  return {Code::kOk, std::move(verdict.why)};
}

}  // namespace lockservice::doors::zookeeper
