// keys: where the room for keys has gone, and how to get it back.
#include <algorithm>
#include <cstdio>
#include <deque>
#include <map>
#include <memory>
#include <set>

#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/removal/pages.h"

namespace lockservice {
namespace {

constexpr CommandHelp kKeysHelp = {
    .name = "keys",
    .summary = "Size up or delete all keys with a prefix, or a ZooKeeper tree",
    .usage = "du|delete [OPTION...] [PREFIX]",
    .text =
        R"(For administrators. Keys are the values of `lockctl value`, and the keys of etcd and Consul. du adds
them up by their names as far as the next slash. delete takes any number of keys, in many commands, so
it is not atomic, and can be run again. It keeps keys that end with a session, and their ancestors in
a tree: see `lockctl session end`. It also keeps the counters of Redis scripts, which DEL deletes at the
Redis door. The counter of a semaphore is an ordinary key, so stop its users.)",
    .examples = R"(lockctl keys du
lockctl keys du cache/                 what the next line deletes
lockctl keys delete cache/
lockctl keys delete --tree /kafka      this node, and all below it that du counts)",
    .exit_codes =
        R"(0 done; 1 some are kept; 64 usage; 69 no server answers; 75 try later; 77 no permission)",
};

using ListedKeys = std::vector<detail::ListKeySizes::Item>;

struct KeysFlags {
  std::string action{};
  std::string prefix{};
  KeySpace space = KeySpace::kFlat;
};

int ShowKeySizes(const Settings& settings, const detail::ListKeySizes& list) {
  struct Sum {
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0;
  };
  std::map<std::string, Sum> sums;
  Cluster cluster(settings);
  const int exit_code = ForEachPage(cluster, list, [&](const ListedKeys& page, auto /*now*/) {
    for (const auto& key : page) {
      const std::size_t slash = std::min(key.name.find('/', list.prefix.size()), key.name.size());
      Sum& sum = sums[key.name.substr(0, list.space == KeySpace::kTree ? slash : slash + 1)];
      ++sum.keys;
      sum.bytes += key.bytes;
    }
    return 0;
  });
  if (exit_code != 0) return exit_code;
  std::vector<std::vector<std::string>> rows = {{"KEYS", "BYTES", "NAME"}};
  boost::json::array objects;
  std::vector<std::pair<std::string, Sum>> by_size(sums.begin(), sums.end());
  std::ranges::stable_sort(by_size, std::greater{},
                           [](const auto& each) { return each.second.bytes; });
  for (const auto& [name, sum] : by_size) {
    rows.push_back({std::to_string(sum.keys), std::to_string(sum.bytes), Printable(name)});
    boost::json::object object = {{"keys", sum.keys}, {"bytes", sum.bytes}};
    AddText(object, "name", name);
    objects.push_back(std::move(object));
  }
  if (settings.format == OutputFormat::kJson)
    PrintJson(objects);
  else
    std::fputs(Table(rows).c_str(), stdout);
  return 0;
}

class KeyDeleter {
 public:
  KeyDeleter(Cluster& cluster, KeySpace space) : cluster_(cluster), space_(space) {}

  int Delete(const ListedKeys& page) {
    std::deque<std::string> names;
    for (const auto& key : page)
      key.is_held || parents_of_kept_.erase(key.name) > 0 ? Keep(key.name)
                                                          : names.push_back(key.name);
    int exit_code = 0;
    while (!names.empty() && exit_code == 0) exit_code = DeleteFirstOf(names);
    return exit_code;
  }

  [[nodiscard]] int Report() const {
    PrintOutcome(cluster_.settings(), {{"deleted", deleted_}, {"kept", kept_}},
                 Counted(deleted_, "key") + " deleted" +
                     (deleted_ + kept_ == 0
                          ? "; a PREFIX has no wildcards, and ZooKeeper's nodes need --tree"
                          : ""));
    if (kept_ == 0) return 0;
    return Fail(ExitCode::kConflict, Counted(kept_, "key") + " in use kept, such as " +
                                         Printable(first_kept_) +
                                         ": `lockctl session ls` shows who has keys and locks, and "
                                         "only the Redis door deletes the counter of a script");
  }

 private:
  // As many as fit one edit. Each comes after a comparison, since it may have got a lease
  // meanwhile.
  int DeleteFirstOf(std::deque<std::string>& names) {
    constexpr std::size_t kEditBytes = std::size_t{64} << 10;
    EditKeys edit{space_};
    auto next = names.begin();
    for (std::size_t bytes = 0; next != names.end() && bytes < kEditBytes; ++next) {
      edit.steps.emplace_back(CompareKeys{{*next}, KeyField::kLease});
      edit.steps.emplace_back(DeleteKeys{{*next}});
      bytes += 2 * (next->size() + kEditBytes / kEditPartsMax);
    }
    const CallResult result = cluster_.Call(LeaseCall{{}, std::move(edit)});
    if (const auto* error = std::get_if<CallError>(&result)) return cluster_.Explain(*error);
    const auto* edited = std::get_if<Edited>(&result);
    if (edited == nullptr) return Fail(ExitCode::kTryLater, std::string(kNotUpgraded));
    if (edited->fault != EditFault::kNone) {
      Keep(names.at(edited->failed_step / 2));
      names.erase(names.begin() + edited->failed_step / 2);
      return 0;
    }
    for (const StepResult& step : edited->results) deleted_ += step.page.count;
    names.erase(names.begin(), next);
    return 0;
  }

  void Keep(const std::string& name) {
    if (kept_++ == 0) first_kept_ = name;
    if (space_ == KeySpace::kTree) parents_of_kept_.emplace(ParentOf(name));
  }

  Cluster& cluster_;
  const KeySpace space_;
  std::uint64_t deleted_ = 0;
  std::uint64_t kept_ = 0;
  std::string first_kept_;
  std::set<std::string> parents_of_kept_;
};

int DeleteAllKeys(Cluster& cluster, const detail::ListKeySizes& list) {
  KeyDeleter deleter(cluster, list.space);
  int exit_code = ForEachPage(
      cluster, list, [&](const ListedKeys& page, auto /*now*/) { return deleter.Delete(page); });
  const std::string top(ParentOf(list.prefix));
  if (exit_code == 0 && list.space == KeySpace::kTree && !top.empty())
    exit_code = deleter.Delete({{top}});
  return exit_code != 0 ? exit_code : deleter.Report();
}

int UseKeys(const Settings& settings, const KeysFlags& flags) {
  if (flags.action == "delete" &&
      (flags.prefix.empty() || (flags.prefix == "/" && flags.space == KeySpace::kTree)))
    return Fail(ExitCode::kUsage,
                "keys delete: say a PREFIX that is not empty, or a node below the root");
  detail::ListKeySizes list{flags.space, flags.prefix};
  if (flags.space == KeySpace::kTree) {
    if (!list.prefix.ends_with('/')) list.prefix += '/';
    if (!list.prefix.starts_with('/'))
      return Fail(ExitCode::kUsage, "keys --tree: a path begins with a slash");
  }
  if (flags.action == "du") return ShowKeySizes(settings, list);
  return WithOwnSession(settings, [&](Cluster& cluster) { return DeleteAllKeys(cluster, list); });
}

}  // namespace

Command KeysCommand() {
  Command command(kKeysHelp);
  const auto flags = std::make_shared<KeysFlags>();
  command.AddOperand("ACTION", "du or delete", ChoiceInto(flags->action, {"du", "delete"}));
  command.AddOptionalOperand("PREFIX", "How the names begin", TextInto(flags->prefix));
  command.options().AddFlag("--tree", "PREFIX is the path of a ZooKeeper node",
                            [flags] { flags->space = KeySpace::kTree; });
  command.Does([flags](const Settings& settings) { return UseKeys(settings, *flags); });
  return command;
}

}  // namespace lockservice
