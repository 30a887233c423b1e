#include "lockservice/doors/zookeeper/tree.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "lockservice/access/demands.h"
#include "lockservice/doors/zookeeper/recipes.h"

namespace lockservice::doors::zookeeper {
namespace {

constexpr std::array<std::string_view, 3> kBuiltInBelowRoot{"/zookeeper", "/zookeeper/config",
                                                            "/zookeeper/quota"};
constexpr std::size_t kListingWeightMax = std::size_t{16} << 20;

std::uint64_t BuiltInChildrenOf(std::string_view name) {
  const auto is_child = [name](std::string_view each) { return ParentOf(each) == name; };
  return static_cast<std::uint64_t>(std::ranges::count_if(kBuiltInBelowRoot, is_child));
}

KeyRecord BuiltInNode(std::string_view name) {
  return {.space = KeySpace::kTree, .name = std::string(name), .writes = 1};
}

}  // namespace

Verdict CheckPath(std::string_view path) {
  if (path.size() > kNameBytesMax)
    return {Code::kBadArguments, "a path has at most " + std::to_string(kNameBytesMax) + " bytes"};
  const std::string ended = NameOf(path) + '/';
  const auto has = [&ended](const char* part) { return ended.find(part) != std::string::npos; };
  const bool has_controls =
      std::ranges::any_of(path, [](unsigned char c) { return c < ' ' || c == 0x7f; });
  if (path.starts_with('/') && !has_controls && !has("//") && !has("/./") && !has("/../"))
    return {};
  return {Code::kBadArguments,
          "a path begins with a slash, and has no control character and no part that is empty, "
          "\".\" or \"..\""};
}

bool IsBuiltIn(std::string_view name) {
  return name.empty() || std::ranges::count(kBuiltInBelowRoot, name) > 0;
}

// [S34] A claim that has waited gets its token long after its node was created.
void WriteStat(Writer& out, const KeyRecord& node, std::size_t data_size) {
  const Revision created = node.token != Token{} ? node.token : node.created;
  const std::uint64_t deletions = node.tree.creations - node.tree.children;
  const bool is_root = node.name.empty();
  out.Long(is_root ? 0 : created.value()).Long(is_root ? 0 : node.modified.value());
  out.Long(node.tree.created_on).Long(node.tree.modified_on);
  out.Int(node.writes - 1).Int(node.tree.creations + deletions).Int(0);  // of data, children, ACL
  out.Long(node.lease.value()).Int(data_size);
  out.Int(node.tree.children + BuiltInChildrenOf(node.name));
  out.Long(node.tree.children_changed.value());
}

Tree::Found Tree::Get(const std::string& name) const {
  return Find(name, name.empty() ? KeyDetail::kWithoutBytes : KeyDetail::kAll);
}

Tree::Found Tree::Stat(const std::string& name) const {
  const bool may_read = IsMet({Right::kRead, Reach::kName, name}, gateway_.RightsOf(caller_));
  return Find(name, may_read ? KeyDetail::kAll : KeyDetail::kWithoutBytes);
}

bool Tree::MaySee(std::string_view name) const {
  return IsMet({Right::kRead, Reach::kAncestor, name}, gateway_.RightsOf(caller_));
}

bool Tree::MayBreak(std::string_view lock) const {
  return IsMet({Right::kBreak, Reach::kRoot, lock}, gateway_.RightsOf(caller_));
}

Verdict Tree::PermitBelow(const std::string& name) const {
  return VerdictOf(gateway_.Permit(caller_, Right::kRead, name + '/'));
}

Tree::Found Tree::Find(const std::string& name, KeyDetail detail) const {
  if (IsBuiltIn(name) && !name.empty()) return {{}, BuiltInNode(name)};
  paxos::Result<KeyPage> page =
      gateway_.PeekKeys(caller_, {KeySpace::kTree, {.span = {name}, .detail = detail}});
  if (!page.has_value()) return {VerdictOf(page.error())};
  if (!page->keys.empty()) return {{}, std::move(page->keys.front())};
  if (const KeyRecord* placeholder = PlaceholderBehind(gateway_.feed().store, name))
    return {{}, *placeholder};
  if (const KeyRecord* contender = ContenderBehind(gateway_.feed().store, name))
    return Find(contender->name, detail);
  return name.empty() ? Found{{}, BuiltInNode(name)} : Found{{Code::kNoNode}};
}

Verdict Tree::ListChildren(const std::string& name, std::vector<KeyRecord>& children) const {
  for (const std::string_view each : kBuiltInBelowRoot) {
    if (ParentOf(each) == name) children.push_back(BuiltInNode(each));
  }
  if (IsBuiltIn(name) && !name.empty()) return {};
  return List({.list = {KeySpan::OfChildren(name)}}, children);
}

void Tree::AddAliases(LeaseId session, std::vector<KeyRecord>& children) const {
  const lockservice::detail::KeyStore& store = gateway_.feed().store;
  for (std::size_t i = 0, count = children.size(); i < count; ++i) {
    const KeyRecord& child = children[i];
    if (child.kind != KeyKind::kPlaceholder || !child.tie) continue;
    const KeyRecord* contender = store.FindWaiting(child.tie->asked);
    if (contender == nullptr || contender->lease != session) continue;
    if (auto alias = AliasOf(child, *contender)) children.push_back({.name = *std::move(alias)});
  }
}

bool Tree::IsBroken(LeaseId session) const {
  const auto peeked = gateway_.Peek(caller_, DescribeLease{"", session});
  return peeked.has_value() && std::get<LeaseView>(peeked->reply).is_broken;
}

// A recipe that sorts whole names could take a later stranger for an earlier one, and each would
// wait for the other. kazoo does not, and lists the strangers that `extra_lock_patterns` names.
void Tree::Translate(LeaseId session, std::vector<KeyRecord>& children) const {
  std::set<std::string_view> recipes;
  for (const KeyRecord& child : children) recipes.insert(RecipeOf(child));
  recipes.erase("");
  if (recipes.size() < 2) return;
  // A broken session's node stays for a while, and its client goes on with it in a new session.
  const bool has_node = std::ranges::contains(children, session, &KeyRecord::lease);
  std::map<std::string_view, std::int64_t> newest_own;  // by recipe
  for (const KeyRecord& child : children) {
    if (RecipeOf(child).empty() || !(has_node ? child.lease == session : IsBroken(child.lease)))
      continue;
    std::int64_t& newest = newest_own[RecipeOf(child)];
    newest = std::max(newest, SequenceOf(child.name));
  }
  if (newest_own.empty()) return;
  for (KeyRecord& child : std::exchange(children, {})) {
    const std::string_view its_recipe = RecipeOf(child);
    bool keeps_name = its_recipe.empty() || newest_own.contains(its_recipe);
    for (const auto& [recipe, newest] : newest_own) {
      if (its_recipe.empty() || its_recipe == recipe) continue;
      if (SequenceOf(child.name) < newest)
        children.push_back({.name = TranslatedName(child, recipe)});
      else if (recipe == kKazooWriter)
        keeps_name = true;
    }
    if (keeps_name) children.push_back(std::move(child));
  }
}

// An alias has the number of its placeholder, or the next one.
const KeyRecord* PlaceholderBehind(const lockservice::detail::KeyStore& store,
                                   const std::string& alias) {
  const std::int64_t number = SequenceOf(alias);
  if (number < 0 || alias.size() < kSequenceDigits) return nullptr;
  const std::optional<KeyClaim> claim =
      ClaimOfContender(alias.substr(0, alias.size() - kSequenceDigits));
  if (!claim) return nullptr;
  const auto& all = store.placeholders();
  const auto end =
      all.upper_bound({claim->lock, Mode::kZooKeeperRecipe, paxos::CommandIndex{UINT64_MAX}});
  for (auto at = all.lower_bound({claim->lock, Mode::kZooKeeperRecipe, {}}); at != end; ++at) {
    const KeyRecord& placeholder = *at->second;
    if (SequenceOf(placeholder.name) > number) break;
    if (!placeholder.tie || SequenceOf(placeholder.name) + 1 < number) continue;
    const KeyRecord* contender = store.FindWaiting(placeholder.tie->asked);
    if (contender != nullptr && AliasOf(placeholder, *contender) == alias) return &placeholder;
  }
  return nullptr;
}

const KeyRecord* ContenderBehind(const lockservice::detail::KeyStore& store,
                                 const std::string& translated) {
  if (translated.size() < kSequenceDigits) return nullptr;
  const std::size_t number = translated.size() - kSequenceDigits;
  for (const std::string_view recipe : kLibraryRecipes) {
    if (!std::string_view(translated).substr(0, number).ends_with(recipe)) continue;
    const KeyRecord* node = store.Find(
        KeySpace::kTree, std::string(translated).erase(number - recipe.size(), recipe.size()));
    if (node != nullptr && !RecipeOf(*node).empty() && RecipeOf(*node) != recipe) return node;
  }
  return nullptr;
}

Verdict Tree::ListEphemerals(LeaseId session, std::vector<KeyRecord>& nodes) const {
  return List({.lease = session}, nodes);
}

Verdict Tree::List(ReadKeys read, std::vector<KeyRecord>& nodes) const {
  read.space = KeySpace::kTree;
  read.list.detail = KeyDetail::kWithoutBytes;
  read.weight_max = kListingWeightMax;
  paxos::Result<KeyPage> page = gateway_.PeekKeys(caller_, read);
  if (!page.has_value()) return VerdictOf(page.error());
  if (page->more) {
    return {Code::kSystemError, "a listing of nodes would take more than " +
                                    std::to_string(kListingWeightMax >> 20) + " MiB"};
  }
  nodes.insert(nodes.end(), std::make_move_iterator(page->keys.begin()),
               std::make_move_iterator(page->keys.end()));
  return {};
}

}  // namespace lockservice::doors::zookeeper
