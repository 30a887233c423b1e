#include "lockservice/lockctl/inspect/keys_below.h"

#include <set>

#include "lockservice/lockctl/inspect/lock_report.h"

namespace lockservice {

Answer<ValueViews> AskAboutKeysBelow(Cluster& cluster, const std::string& name,
                                     const LockDetail& lock) {
  constexpr std::size_t kShownMax = 20;
  const std::string prefix = name + '/';
  if (!IsName(prefix)) return {ValueViews{}};
  int exit_code = 0;
  const auto read = cluster.Read(ListValues{prefix}, &exit_code, IfForbidden::kSayNothing);
  if (!read && exit_code != static_cast<int>(ExitCode::kNotPermitted))
    return {.exit_code = exit_code};
  const auto* listed = read ? std::get_if<ValueViews>(&read->reply) : nullptr;
  ValueViews keys = listed != nullptr ? *listed : ValueViews{};
  std::set<paxos::SessionId> shown;
  for (const HoldView& hold : lock.holds) shown.insert(hold.holder.session);
  for (const WaitView& waiter : lock.waiters) shown.insert(waiter.session);
  std::erase_if(keys.values, [&](const ValueView& key) {
    const bool is_id =
        key.name.find_first_not_of("0123456789abcdef", prefix.size()) == std::string::npos;
    return (is_id && shown.contains(key.session)) || key.name.starts_with(prefix + "waits-");
  });
  if (keys.values.size() > kShownMax) {
    keys.values.resize(kShownMax);
    keys.more = true;
  }
  return {keys};
}

std::string KeysBelowInWords(const ValueViews& keys) {
  if (keys.values.empty()) return "";
  std::string text =
      "etcd's Lock, Mutex and elections also wait for the older keys below this name:\n";
  for (const ValueView& key : keys.values) {
    text += "  " + Printable(key.name) +
            (key.session == paxos::SessionId{} ? ", which has no lease"
                                               : ", of session " + ShortText(key.session)) +
            '\n';
  }
  return keys.more ? text + "  and further keys\n" : text;
}

boost::json::array KeysBelowToJson(const ValueViews& keys) {
  boost::json::array all;
  for (const ValueView& key : keys.values) {
    boost::json::object& each = all.emplace_back(nullptr).emplace_object();
    AddText(each, "name", key.name);
    AddId(each, "session", key.session.value());
  }
  return all;
}

}  // namespace lockservice
