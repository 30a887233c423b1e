// What `lockd doctor` tells the operator to do.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lockservice/lockd/directory/examine.h"
#include "lockservice/lockd/lockd.h"
#include "lockservice/protocol.h"

namespace lockservice {

struct Diagnosis {
  DoctorFlags flags{};
  std::optional<ClusterFile> file{};
  Examination found{};
  std::optional<MembersResult> cluster{};  // none: it was not asked, or did not say
  bool is_silent = false;                  // it was asked, and no server answers
  bool uses_tls = false;
  // From the server if it runs and answers, and otherwise from its directory.
  std::optional<paxos::ServerVerdict> verdict{};
};

struct NextStep {
  ExitCode code = ExitCode::kOk;     // with which a server would end on the directory
  std::vector<std::string> lines{};  // the verdict, sentences, and commands behind two spaces
};

NextStep NextStepOf(const Diagnosis& diagnosis);

// As far as a leader's listing shows it.
bool IsDown(const paxos::MembersStatus& members, const paxos::MemberStatus& member);

}  // namespace lockservice
