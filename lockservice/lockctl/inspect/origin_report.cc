#include "lockservice/lockctl/inspect/origin_report.h"

#include <array>
#include <set>
#include <utility>
#include <vector>

#include "lockservice/lockctl/format.h"

namespace lockservice {

std::string HumanOrigin(const Origin& origin) {
  const std::array<std::pair<const char*, std::string>, 6> fields{
      {{"", origin.address},
       {"user ", origin.user},
       {"name ", origin.name},
       {"host ", origin.host},
       {"pid ", origin.pid == 0 ? "" : std::to_string(origin.pid)},
       {"program ", origin.program}}};
  std::vector<std::string> known;
  for (const auto& [label, text] : fields) {
    if (!text.empty()) known.push_back(label + Printable(text));
  }
  return Joined(known, ", ");
}

std::string OriginLines(const LockDetail& lock) {
  std::string lines;
  std::set<paxos::SessionId> shown;
  const auto add = [&](paxos::SessionId session, const Origin& origin) {
    if (!origin.empty() && shown.insert(session).second)
      lines += "  session " + ShortText(session) + " is from " + HumanOrigin(origin) + '\n';
  };
  for (const HoldView& hold : lock.holds) add(hold.holder.session, hold.origin);
  for (const WaitView& wait : lock.waiters) add(wait.session, wait.origin);
  return lines;
}

void AddOrigin(boost::json::object& object, const Origin& origin) {
  object["origin"] = nullptr;
  if (origin.empty()) return;
  boost::json::object& fields = object["origin"].emplace_object();
  const auto add = [&fields](const char* field, const std::string& text) {
    if (!text.empty()) AddText(fields, field, text);
  };
  add("address", origin.address);
  add("user", origin.user);
  add("name", origin.name);
  add("program", origin.program);
  add("host", origin.host);
  if (origin.pid != 0) fields["pid"] = origin.pid;
}

}  // namespace lockservice
