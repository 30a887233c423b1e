// ZooKeeper's nodes, as one caller may see them in this server's state. They are the keys of
// KeySpace::kTree, and a few that are always there: the root, and /zookeeper with its two children.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/doors/gateway.h"
#include "lockservice/doors/zookeeper/wire.h"

namespace lockservice::doors::zookeeper {

// In KeyRecord::flags. Clients tell null data from empty data.
inline constexpr std::uint64_t kNullData = 1;

Verdict CheckPath(std::string_view path);
// The root is "/" to clients, and "" among the keys.
inline std::string NameOf(std::string_view path) { return std::string(path == "/" ? "" : path); }
inline std::string_view PathOf(std::string_view name) { return name.empty() ? "/" : name; }

// Curator watches /zookeeper/config, and would replace its addresses by those that it finds there.
// So that node is present and empty.
bool IsBuiltIn(std::string_view name);

// `data_size` is apart, since the result of a put comes without the bytes.
void WriteStat(Writer& out, const KeyRecord& node, std::size_t data_size);

// Null: the name is no alias (recipes.h).
const KeyRecord* PlaceholderBehind(const lockservice::detail::KeyStore& store,
                                   const std::string& alias);
// Null: the name is no translated one (recipes.h).
const KeyRecord* ContenderBehind(const lockservice::detail::KeyStore& store,
                                 const std::string& translated);

class Tree {
 public:
  struct Found {
    Verdict verdict{};  // kNoNode if it does not exist
    KeyRecord node{};
  };

  // Both must outlive it.
  Tree(Gateway& gateway, const Caller& caller) : gateway_(gateway), caller_(caller) {}

  // For its data.
  [[nodiscard]] Found Get(const std::string& name) const;
  // For its stat. Clients make sure of each ancestor of their nodes, so those are found too, but
  // without their data if the caller may not read that.
  [[nodiscard]] Found Stat(const std::string& name) const;
  // Asking these two is no refusal. The first says whether Stat is permitted.
  [[nodiscard]] bool MaySee(std::string_view name) const;
  [[nodiscard]] bool MayBreak(std::string_view lock) const;
  [[nodiscard]] Verdict PermitBelow(const std::string& name) const;

  // These two append keys without their bytes.
  Verdict ListChildren(const std::string& name, std::vector<KeyRecord>& children) const;
  Verdict ListEphemerals(LeaseId session, std::vector<KeyRecord>& nodes) const;
  // Appends the aliases (recipes.h) that `session` sees among these children. They come last, so
  // that a client which searches for its id finds its own node first.
  void AddAliases(LeaseId session, std::vector<KeyRecord>& children) const;
  // [S34] Gives the contenders of other recipes than that of `session` their translated names
  // (recipes.h), and removes those that have come after its own.
  void Translate(LeaseId session, std::vector<KeyRecord>& children) const;

 private:
  [[nodiscard]] bool IsBroken(LeaseId session) const;
  [[nodiscard]] Found Find(const std::string& name, KeyDetail detail) const;
  Verdict List(ReadKeys read, std::vector<KeyRecord>& nodes) const;

  Gateway& gateway_;
  const Caller& caller_;
};

}  // namespace lockservice::doors::zookeeper
