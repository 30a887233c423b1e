// Hosts in one process, with groups of Tally.
#pragma once

#include "net/service/certificates.h"
#include "quorate/host.h"
#include "tests/net/service/cluster.h"

namespace paxos::service {

class HostTest : public ServiceCluster {
 protected:
  ~HostTest() override {
    for (const auto& [name, host] : hosts_) host->Stop();
  }

  Result<std::unique_ptr<Host>> Open(char name) {
    HostOptions options = host_options_;
    options.directory = folder_ / (std::string("host-") + name);
    options.self = Server(name);
    options.tls = OptionsOf(name).tls;
    options.log = host_log_;
    if (has_host_certificates_) CertifyFor({"*"}, Holder::kHost, {name});
    return Host::Open(options);
  }
  Host& HostOf(char name) {
    if (!hosts_.contains(name)) hosts_[name] = *Open(name);
    return *hosts_[name];
  }
  std::string Certify(const std::string& group, Holder holder, const std::string& name) {
    if (!has_tls_) return {};
    if (has_host_certificates_)
      return holder == Holder::kUser ? CertifyFor({"*"}, holder, name) : "";
    std::string folder = folder_ / (name + "-tls/" + group);
    EXPECT_EQ(IssueCertificate({folder_ / "authority", group, holder, name, folder}), Status::Ok());
    return folder;
  }
  std::string CertifyFor(const std::vector<std::string>& groups, Holder holder,
                         const std::string& name) {
    std::string folder = folder_ / (name + "-tls");
    EXPECT_EQ(IssueCertificate({folder_ / "authority", "", holder, name, folder, groups}),
              Status::Ok());
    return folder;
  }
  void StopHost(char name) {
    std::erase_if(groups_, [name](const auto& each) { return each.first.first == name; });
    hosts_.erase(name);
  }
  Status Init(char host, const std::string& group, const std::string& hosts) {
    Certify(group, Holder::kFounder, {host});
    return HostOf(host).Init(group, FoundingOf(host, hosts).servers);
  }
  Status Keep(char host, const std::string& group, Result<std::unique_ptr<Service>> service) {
    if (!service) return service.error();
    groups_[{host, group}] = *std::move(service);
    return Status::Ok();
  }
  Status StartGroup(char host, const std::string& group) {
    return Keep(host, group, HostOf(host).Start(group, std::make_unique<Tally>(other_), options_));
  }
  Status Join(char host, const std::string& group, const std::string& replaces) {
    Certify(group, Holder::kJoiner, {host});
    return Keep(host, group,
                HostOf(host).Join(group, {.servers = ClientAddress('a'), .replaces = replaces},
                                  std::make_unique<Tally>(), options_));
  }
  void FoundGroup(const std::string& group, const std::string& hosts) {
    for (const char host : hosts) ASSERT_EQ(Init(host, group, hosts), Status::Ok());
    for (const char host : hosts) ASSERT_EQ(StartGroup(host, group), Status::Ok());
    for (const char host : hosts)
      ASSERT_TRUE(Eventually([&] { return At(host, group).status().chosen > Slot{}; }));
  }
  Service& At(char host, const std::string& group) { return *groups_.at({host, group}); }
  std::string Add(char host, const std::string& group) {
    const Result<std::string> sum = At(host, group).Call("add").get();
    return sum ? *sum : sum.error().message();
  }
  ClientOptions ClientFor(const std::string& group, Duration timeout = kPatience) {
    return {.servers = ClientAddress('a'),
            .tls = Certify(group, Holder::kUser, kAdminUser),
            .cluster = has_tls_ && !has_host_certificates_ ? "" : group,
            .timeout = timeout};
  }
  bool IsRefusedWith(const std::string& group, const std::string& words) {
    const auto client = *Client::Make(ClientFor(group, milliseconds{100}));
    return Eventually([&] { return bool(Says(MessageOf(client->Ask("sum").get()), words)); });
  }
  long LedBy(char host) {
    return std::ranges::count_if(groups_, [host](const auto& each) {
      return each.first.first == host && each.second->status().role == NodeRole::kLeader;
    });
  }

  bool has_host_certificates_ = false;  // with `has_tls_`
  Log host_log_ = lines_.log();
  HostOptions host_options_{.groups_max = 16, .clients_max = 64, .free_bytes_min = 0};
  std::map<char, std::unique_ptr<Host>> hosts_;
  std::map<std::pair<char, std::string>, std::unique_ptr<Service>> groups_;
};

}  // namespace paxos::service
