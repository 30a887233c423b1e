#include "lockservice/doors/zookeeper/reading.h"

#include <array>
#include <utility>
#include <vector>

namespace lockservice::doors::zookeeper {
namespace {

// More would hold up the server.
constexpr std::size_t kDescendantsMax = 200'000;

// A request that begins with a path, and has one more field or none.
struct PathRequest {
  std::string name{};
  bool watches = false;
  std::int32_t number = 0;
};

Verdict Exists(const Reading& r, const PathRequest& request) {
  const Tree::Found found = r.tree.Stat(request.name);
  if (request.watches && (found.verdict.ok() || found.verdict.code == Code::kNoNode)) {
    const WatchKinds kind = found.verdict.ok() ? kDataWatch : kAbsenceWatch;
    if (Verdict added = r.watches.Add(request.name, kind); !added.ok()) return added;
  }
  WriteStat(r.out, found.node, found.node.bytes.size());
  return found.verdict;
}

Verdict GetData(const Reading& r, const PathRequest& request) {
  const auto [verdict, node] = r.tree.Get(request.name);
  if (!verdict.ok()) return verdict;
  (node.flags & kNullData) != 0 ? r.out.Int(-1) : r.out.Text(node.bytes);
  WriteStat(r.out, node, node.bytes.size());
  return request.watches ? r.watches.Add(request.name, kDataWatch) : Verdict{};
}

Verdict GetChildren(const Reading& r, const PathRequest& request, Op op) {
  auto [verdict, node] = r.tree.Stat(request.name);
  std::vector<KeyRecord> children;
  if (verdict.ok()) verdict = r.tree.ListChildren(request.name, children);
  if (!verdict.ok()) return verdict;
  r.tree.Translate(r.session, children);
  r.tree.AddAliases(r.session, children);
  r.out.Int(children.size());
  for (const KeyRecord& child : children)
    r.out.Text(std::string_view(child.name).substr(request.name.size() + 1));
  if (op == Op::kGetChildren2) WriteStat(r.out, node, node.bytes.size());
  return request.watches ? r.watches.Add(request.name, kChildWatch) : Verdict{};
}

Verdict CountDescendants(const Reading& r, const std::string& name) {
  Tree::Found top = r.tree.Stat(name);
  std::vector<KeyRecord> unlisted{std::move(top.node)};
  std::size_t count = 0;
  for (; top.verdict.ok() && !unlisted.empty(); ++count) {
    if (count + unlisted.size() > kDescendantsMax)
      return {Code::kSystemError,
              "at most " + std::to_string(kDescendantsMax) + " descendants are counted"};
    const KeyRecord node = std::move(unlisted.back());
    unlisted.pop_back();
    if (node.tree.children > 0 || IsBuiltIn(node.name))
      top.verdict = r.tree.ListChildren(node.name, unlisted);
  }
  r.out.Int(count - 1);
  return top.verdict;
}

Verdict GetEphemerals(const Reading& r, const std::string& prefix) {
  std::vector<KeyRecord> nodes;
  Verdict verdict = r.tree.ListEphemerals(r.session, nodes);
  std::erase_if(nodes, [&](const KeyRecord& node) { return !node.name.starts_with(prefix); });
  r.out.Int(nodes.size());
  for (const KeyRecord& node : nodes) r.out.Text(node.name);
  return verdict;
}

// The only ACL that can be set is the one that each node has.
Verdict AnswerAboutAcl(const Reading& r, const PathRequest& request, Op op) {
  const auto [verdict, node] = r.tree.Stat(request.name);
  if (!verdict.ok()) return verdict;
  if (request.number != kAnyVersion && request.number != 0) return {Code::kBadVersion};
  if (op == Op::kGetAcl) r.out.Int(1).Int(kAllPermissions).Text("world").Text("anyone");
  WriteStat(r.out, node, node.bytes.size());
  return {};
}

// ---- watches --------------------------------------------------------------------------------

Verdict AddLastingWatch(const Tree& tree, Watches::Own& watches, const std::string& name,
                        WatchKinds kind) {
  Verdict may = tree.Stat(name).verdict;
  if (may.ok() || may.code == Code::kNoNode)
    may = kind == kRecursiveWatch ? tree.PermitBelow(name) : Verdict{};
  return may.ok() ? watches.Add(name, kind) : may;
}

Verdict AddWatch(const Reading& r, const PathRequest& request) {
  if (request.number != 0 && request.number != 1)
    return {Code::kBadArguments, "there is no such mode of a watch"};
  r.out.Int(Code::kOk);
  return AddLastingWatch(r.tree, r.watches, request.name,
                         request.number == 0 ? kPersistentWatch : kRecursiveWatch);
}

Verdict FindWatches(const Reading& r, const PathRequest& request, Op op) {
  constexpr std::array kByType{kChildWatch, kDataWatch | kAbsenceWatch, kAnyWatch, kPersistentWatch,
                               kRecursiveWatch};
  const auto type = static_cast<std::size_t>(request.number) - 1;
  if (type >= kByType.size()) return {Code::kBadArguments, "there is no such type of a watch"};
  const bool has = op == Op::kRemoveWatches ? r.watches.Remove(request.name, kByType.at(type))
                                            : r.watches.Has(request.name, kByType.at(type));
  return {has ? Code::kOk : Code::kNoWatcher};
}

// What a watch has missed since `seen`.
std::optional<EventType> MissedEvent(WatchKinds kind, const Tree::Found& found, Revision seen) {
  const bool exists = found.verdict.ok();
  if (kind == kAbsenceWatch) return exists ? std::optional(EventType::kCreated) : std::nullopt;
  if (!exists) return EventType::kDeleted;
  if (kind == kChildWatch && found.node.tree.children_changed > seen)
    return EventType::kChildrenChanged;
  if (kind == kDataWatch && found.node.modified > seen && !found.node.name.empty())
    return EventType::kDataChanged;
  return std::nullopt;
}

Verdict RestoreWatch(const Tree& tree, Watches::Own& watches, const std::string& name,
                     WatchKinds kind, Revision seen) {
  if (kind >= kPersistentWatch) return AddLastingWatch(tree, watches, name, kind);
  const Tree::Found found = tree.Stat(name);
  if (!found.verdict.ok() && found.verdict.code != Code::kNoNode) return found.verdict;
  const std::optional<EventType> missed = MissedEvent(kind, found, seen);
  if (!missed) return watches.Add(name, kind);
  watches.watcher().Notify(*missed, name);
  return {};
}

// It has a list for each kind, in the order of their bits, but only setWatches2 has the lasting
// ones. One watch that cannot be set must not cost the others.
Verdict SetWatches(const Reading& r, Op op) {
  const Revision seen{static_cast<std::uint64_t>(r.in.Long())};
  const WatchKinds last = op == Op::kSetWatches ? kChildWatch : kRecursiveWatch;
  Verdict worst;
  for (WatchKinds kind = kDataWatch; kind <= last; kind *= 2) {
    for (std::size_t count = r.in.Count(); count > 0 && r.in.ok(); --count) {
      const std::string_view path = r.in.Text();
      Verdict verdict = CheckPath(path);
      if (verdict.ok()) verdict = RestoreWatch(r.tree, r.watches, NameOf(path), kind, seen);
      if (!verdict.ok() && worst.code != Code::kSystemError) worst = std::move(verdict);
    }
  }
  return r.in.ok() ? worst : Malformed();
}

// ---- by opcode ------------------------------------------------------------------------------

// `answer` gets the request, if that makes sense.
template <class Answer>
Verdict WithPath(Op op, Reader& in, const Answer& answer) {
  const std::string_view path = in.Text();
  PathRequest request{NameOf(path)};
  Verdict verdict = op == Op::kSetAcl ? CheckAcl(in) : Verdict{};
  if (op == Op::kExists || op == Op::kGetData || op == Op::kGetChildren ||
      op == Op::kGetChildren2) {
    request.watches = in.Bool();
  } else if (op != Op::kGetAcl && op != Op::kCountDescendants) {
    request.number = in.Int();
  }
  if (!in.ok()) return Malformed();
  if (verdict.ok()) verdict = CheckPath(path);
  return verdict.ok() ? answer(request) : verdict;
}

// Each read has its own result, and all are of one state. As in ZooKeeper, none sets a watch.
Verdict AnswerMultiRead(const Reading& r) {
  constexpr std::size_t kBytesMax = std::size_t{4} << 20;
  constexpr std::size_t kChildrenMax = 100'000;  // listing them takes a turn
  std::size_t children = 0;
  for (std::size_t count = 0, bytes = 0;
       count <= kEditPartsMax && bytes <= kBytesMax && children <= kChildrenMax; ++count) {
    const auto op = static_cast<Op>(r.in.Int());
    const bool is_last = r.in.Bool();
    r.in.Int();
    if (!r.in.ok()) return Malformed();
    if (is_last) {
      WriteMultiEnd(r.out);
      return {};
    }
    if (op != Op::kGetData && op != Op::kGetChildren)
      return {Code::kMalformed, "a multi of reads has only getData and getChildren"};
    std::string fields;
    Writer out(fields);
    const Reading part{r.tree, r.watches, r.session, r.in, out};
    Verdict verdict = WithPath(op, r.in, [&](const PathRequest& asked) {
      return op == Op::kGetData ? GetData(part, {asked.name}) : GetChildren(part, {asked.name}, op);
    });
    if (verdict.code == Code::kSystemError) return verdict;
    if (verdict.ok())
      WriteMultiHeader(r.out, op, Code::kOk).Raw(fields);
    else
      WriteMultiHeader(r.out, Op::kError, verdict.code).Int(verdict.code);
    bytes += fields.size();
    if (verdict.ok() && op == Op::kGetChildren)
      children += static_cast<std::size_t>(Reader(fields).Int());
  }
  return {Code::kBadArguments,
          "a multi has at most 1024 reads, 100000 children and 4 MiB of results"};
}

}  // namespace

bool CatchUpWatches(const Tree& tree, Watches::Own& watches, Revision seen) {
  for (const auto& [name, kinds] : watches.RemoveAll()) {
    if (kinds >= kPersistentWatch) return false;
    for (const WatchKinds kind : {kDataWatch, kAbsenceWatch, kChildWatch}) {
      if ((kinds & kind) == 0) continue;
      if (RestoreWatch(tree, watches, name, kind, seen).code == Code::kSystemError) return false;
    }
  }
  return true;
}

bool IsLongRead(Op op, std::string_view fields, const KeyFeed& feed) {
  constexpr std::size_t kShortBytes = std::size_t{16} << 10;
  constexpr std::uint64_t kFewChildren = 1000;
  if (op != Op::kGetChildren && op != Op::kGetChildren2)
    return op == Op::kCountDescendants || op == Op::kMultiRead || op == Op::kGetEphemerals ||
           fields.size() > kShortBytes;
  const KeyRecord* node = feed.store.Find(KeySpace::kTree, NameOf(Reader(fields).Text()));
  return node != nullptr && node->tree.children > kFewChildren;
}

Verdict AnswerRead(Op op, const Reading& reading) {
  const Reading& r = reading;
  using Request = const PathRequest&;
  switch (op) {
    case Op::kExists:
      return WithPath(op, r.in, [&](Request request) { return Exists(r, request); });
    case Op::kGetData:
      return WithPath(op, r.in, [&](Request request) { return GetData(r, request); });
    case Op::kGetChildren:
    case Op::kGetChildren2:
      return WithPath(op, r.in, [&](Request request) { return GetChildren(r, request, op); });
    case Op::kCountDescendants:
      return WithPath(op, r.in, [&](Request request) { return CountDescendants(r, request.name); });
    case Op::kGetAcl:
    case Op::kSetAcl:
      return WithPath(op, r.in, [&](Request request) { return AnswerAboutAcl(r, request, op); });
    case Op::kAddWatch:
      return WithPath(op, r.in, [&](Request request) { return AddWatch(r, request); });
    case Op::kCheckWatches:
    case Op::kRemoveWatches:
      return WithPath(op, r.in, [&](Request request) { return FindWatches(r, request, op); });
    case Op::kSetWatches:
    case Op::kSetWatches2:
      return SetWatches(r, op);
    case Op::kMultiRead:
      return AnswerMultiRead(r);
    case Op::kGetEphemerals: {
      const std::string prefix(r.in.Text());
      return r.in.ok() ? GetEphemerals(r, prefix) : Malformed();
    }
    default: {
      // The log remembers few lines, so a client must not be able to make up many.
      const auto number = static_cast<std::uint32_t>(op);
      return {Code::kUnimplemented, number < 128
                                        ? "opcode " + std::to_string(number) + " is not offered"
                                        : "there is no such opcode"};
    }
  }
}

}  // namespace lockservice::doors::zookeeper
