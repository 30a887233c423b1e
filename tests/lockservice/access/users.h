// An Access with a few users and an audit log in memory. The token of each user is its name.
#pragma once

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <string>
#include <vector>

#include "lockservice/access/access.h"
#include "lockservice/access/secrets.h"

namespace lockservice {

struct TestUsers {
  static constexpr paxos::ClusterId kCluster{7};

  static Rules UsualRules() {
    Rules rules;
    const auto add = [&rules](const std::string& name, const Rights& rights) {
      rules.users[name] = {{DigestOfToken(name)}, false, rights};
    };
    add("reader", {{"a/"}});
    add("taker", {{"a/"}, {"a/"}});
    add("rival", {{"a/"}, {"a/"}});
    add("deep", {{"a/b/"}, {"a/b/"}});
    add("other", {{"b/"}, {"b/"}});
    add("breaker", {{"a/"}, {}, {"a/"}});
    add("admin", Rights::All());
    return rules;
  }

  explicit TestUsers(AuditScope scope = AuditScope::kUsual)
      : audit(scope,
              [this](const std::string& line) {
                lines.push_back(boost::json::parse(line).as_object());
              }),
        access({.cluster = kCluster, .members = {paxos::NodeId(1)}, .audit = &audit}) {
    access.SetRules(UsualRules());
  }

  // "" is anonymous.
  Caller As(const std::string& user) {
    return *access.Admit({.remote = "10.0.0.9:40312", .token = user});
  }

  std::vector<boost::json::object> lines;
  AuditLog audit;
  Access access;
};

}  // namespace lockservice
