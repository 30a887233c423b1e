// Hosts with a factory in one process, and their administrator.
#pragma once

#include <numeric>
#include <set>

#include "net/tls/tls.h"
#include "quorate/admin.h"
#include "service/host/host_link.h"
#include "tests/net/service/hosts.h"

namespace paxos::service {

class FleetTest : public HostTest {
 protected:
  FleetTest() {
    host_options_.make_machine = [this](const std::string& group) -> std::unique_ptr<Tally> {
      if (factory_throws_) throw std::runtime_error("out of tallies");
      return group == "unknown" ? nullptr : std::make_unique<Tally>(other_);
    };
  }
  ~FleetTest() override { hosts_.clear(); }

  ClientOptions OptionsOfAdmin(Duration patience = kPatience) {
    std::string servers;
    for (const auto& [name, host] : hosts_) servers += "," + ClientAddress(name);
    return {.servers = servers.substr(1),
            .tls = Certify("", Holder::kUser, kAdminUser),
            .timeout = patience,
            .log = lines_.log()};
  }
  std::unique_ptr<AdminClient> Admin(Duration patience = kPatience) {
    return *AdminClient::Make(OptionsOfAdmin(patience));
  }
  void Create(const AdminClient::Names& groups, const std::string& hosts) {
    Placement placement{.replicas = hosts.size()};
    for (const char host : hosts) {
      HostOf(host);
      placement.hosts.push_back({host});
    }
    ASSERT_EQ(MessageOf(Admin()->Create(groups, placement)), "no error") << lines_.text();
  }
  std::string Count(const std::string& group) {
    const Result<std::string> sum = (*Client::Make(ClientFor(group)))->Call("add").get();
    return sum ? *sum : sum.error().message();
  }
  // Their names in order, with a ? after each that does not vote.
  std::string MembersOf(const std::string& group) {
    const MembersStatus all = *(*Client::Make(ClientFor(group)))->AskForMembers().get();
    std::multiset<std::string> names;
    for (const MemberStatus& each : all.members)
      names.insert(each.member.name + (each.member.role == MemberRole::kVoter ? "" : "?"));
    return std::accumulate(names.begin(), names.end(), std::string());
  }
  bool Becomes(char host, const std::string& group, ServerState state) {
    return Eventually([&] { return HostOf(host).verdicts()[group].state == state; });
  }
  // With little patience, a busy machine may first give other errors.
  template <class Call>
  bool IsRefusedFor(const std::string& words, const Call& call) {
    std::string said;
    return Eventually([&] {
             said = MessageOf(call(*Admin(milliseconds{300})));
             return said == "no error" || Says(said, words);
           }) &&
           said != "no error";
  }
  Result<HostInfo> Tell(char host, const detail::HostRequest& request,
                        const std::string& tls = {}) {
    return detail::HostLink(ClientAddress(host),
                            tls.empty()
                                ? nullptr
                                : (*net::Tls::Load(tls))->ForGroup({}, net::detail::kHostCluster),
                            kPatience)
        .Ask(request);
  }
  bool Has(const std::string& path) { return std::filesystem::exists(folder_ / path); }

  std::atomic<bool> factory_throws_ = false;
};

}  // namespace paxos::service
