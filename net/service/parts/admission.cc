#include "net/service/parts/admission.h"

#include <algorithm>
#include <future>
#include <vector>

#include "net/service/parts/inquiries.h"
#include "net/service/parts/names.h"
#include "net/service/parts/server.h"

namespace paxos::service {
namespace {

// The other founders are usually not running yet, and each Init waits for so long then.
constexpr Duration kFoundersPatience = std::chrono::milliseconds{500};

// The log is raised to the level at which members change only once every founder has run.
bool KnowsOfADisk(const ClientOptions& founder, NodeId self) {
  const Result<MembersReport> report = FetchMembers(founder, {.is_linearizable = false});
  return report && (report->members.levels.core >= kMembersLevel ||
                    std::ranges::count(report->heard_of, self) > 0);
}

// [N1] A founder's id follows from its name, so a second disk would pass for the first.
Status CheckIsFirstDisk(const ServiceOptions& options, const Founding& founding,
                        const Setup& setup) {
  std::vector<std::future<bool>> answers;
  for (const MemberInfo& other : setup.others) {
    const ClientOptions founder{.servers = other.client_address,
                                .tls = options.tls,
                                .cluster = founding.cluster,
                                .timeout = kFoundersPatience};
    answers.push_back(std::async(std::launch::async, KnowsOfADisk, founder, setup.self.node));
  }
  if (std::ranges::none_of(answers, &std::future<bool>::get)) return Status::Ok();
  return {ErrorCode::kConflict,
          "the cluster is running, and " + founding.self +
              " has been part of it. An empty disk would have forgotten its votes: bring the "
              "server back by Join, in place of " +
              founding.self};
}

// With TLS, its certificate says which node it is.
Result<NodeId> IdOfJoiner(const ServiceOptions& options, const MembersStatus& members) {
  if (options.tls.empty()) return DrawNodeId();
  const auto tls = net::Tls::Load(options.tls);
  if (!tls) return tls.error();
  const NodeId node = (*tls)->identity().value_or(net::Certified{}).node;
  const bool is_used = std::ranges::count(members.founders, node) > 0 ||
                       std::ranges::any_of(members.members, [&](const MemberStatus& each) {
                         return each.member.node == node;
                       });
  if (node != NodeId{} && !is_used) return node;
  return Status(ErrorCode::kInvalidArgument,
                "a server that joins needs a certificate that no server has used, and " +
                    options.tls + " has none: issue one for Holder::kJoiner into a new folder");
}

Result<Setup> SetupOfJoiner(const ServiceOptions& options, const Joining& joining,
                            const MemberInfo& self) {
  const auto report = FetchMembers({.servers = joining.servers, .tls = options.tls}, {});
  if (!report) return report.error().Annotate("asking the cluster for its members");
  const MembersStatus& members = report->members;
  Setup setup{report->cluster, self, members.alpha, members.founders};
  const Result<NodeId> node = IdOfJoiner(options, members);
  if (!node) return node.error();
  setup.self.node = *node;
  if (!joining.replaces.empty()) {
    const Result<NodeId> replaced = FindMember(members, joining.replaces, MemberRole::kVoter);
    if (!replaced) return replaced.error();
    setup.self.replaces = *replaced;
  }
  for (const MemberStatus& each : members.members) {
    const MemberInfo& other = each.member;
    const bool clashes = other.name == self.name || other.peer_address == self.peer_address ||
                         other.client_address == self.client_address;
    if (clashes && other.node != setup.self.replaces) {
      const char* remedy = other.role == MemberRole::kLearner
                               ? "it is still joining, so let it finish or Remove it"
                               : "choose others, or replace it";
      return Status(ErrorCode::kInvalidArgument,
                    TitleOf(other) + " has that name or address: " + remedy);
    }
    setup.others.push_back({other.node, other.name, other.peer_address, other.client_address});
  }
  return setup;
}

bool IsSetupFor(const Setup& setup, const Joining& joining, const MemberInfo& self) {
  const auto replaced = std::ranges::find(setup.others, setup.self.replaces, &MemberInfo::node);
  return setup.has_joined() && setup.self.name == self.name &&
         setup.self.peer_address == self.peer_address &&
         setup.self.client_address == self.client_address &&
         joining.replaces == (replaced == setup.others.end() ? "" : replaced->name);
}

}  // namespace

Status Found(const ServiceOptions& options, const Founding& founding) {
  const Result<Setup> setup = SetupOfFounder(founding.cluster, founding.self, founding.servers,
                                             options.tuning.replica.alpha);
  if (!setup) return setup.error();
  if (ReadSetup(options.directory))
    return {ErrorCode::kConflict, options.directory + " is a data directory already: start it"};
  if (const auto tls = LoadTlsOf(options, *setup); !tls) return tls.error();
  if (Status s = CheckIsFirstDisk(options, founding, *setup); !s.ok()) return s;
  return MakeDirectory(options.directory, *setup);
}

Result<Setup> PrepareToJoin(const ServiceOptions& options, const Joining& joining) {
  const Result<MemberInfo> self = ParseServer(joining.self);
  if (!self) return self.error();
  if (Status s = CheckAddresses(options, *self); !s.ok()) return s;
  Result<Setup> setup = ReadSetup(options.directory);
  if (setup && IsSetupFor(*setup, joining, *self)) return setup;
  if (setup) {
    return Status(ErrorCode::kConflict,
                  options.directory + " is the directory of " + TitleOf(setup->self) +
                      ", and was not made for this Join. A new server needs an empty directory");
  }
  if (setup.error().code() != ErrorCode::kNotFound) return setup;
  setup = SetupOfJoiner(options, joining, *self);
  if (!setup) return setup;
  if (const auto tls = LoadTlsOf(options, *setup); !tls) return tls.error();
  if (Status made = MakeDirectory(options.directory, *setup); !made.ok()) return made;
  return setup;
}

}  // namespace paxos::service
