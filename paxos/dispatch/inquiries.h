// What a service's clients and servers say to each other: SessionRequest and SessionResponse
// (paxos/session/protocol.h), one in each frame or item of a batch. The payload of a call is the
// user's own. That of a question is an encoded Inquiry. A server also sends a MembersReport
// unasked, as the answer to request 0: to each new client, and to all when the members change. See
// also BusyNoticeIn. A backup has frames of its own (paxos/session/backups.h), and ties have a
// request id of their own (paxos/session/tie.h).
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "paxos/codec/archive.h"
#include "paxos/members/change.h"
#include "paxos/node_status.h"
#include "paxos/session/events.h"
#include "paxos/session/protocol.h"
#include "paxos/status/status_fields.h"

namespace paxos::service {

// Of a call or a question, unless the options allow more, and of what answers it.
inline constexpr std::size_t kRequestBytesMax = std::size_t{128} << 10;
inline constexpr std::size_t kReplyBytesMax = std::size_t{4} << 20;
// A request or a response has a session and some numbers in it beside the payload.
inline constexpr std::size_t kFrameMargin = std::size_t{16} << 10;

// Answered by a StatusReport of the server that is asked.
struct StatusInquiry {
  friend PAXOS_SERIALIZE(StatusInquiry);
};

// Only these fields of the status travel. A VerdictReport has all of them.
struct StatusReport {
  NodeStatus status{};
  template <class Archive>
  friend void serialize(Archive& ar, StatusReport& r, unsigned /*version*/) {
    NodeStatus& s = r.status;
    ar& Named("node", s.node) & Named("role", s.role) & Named("leader", s.leader) &
        Named("promised", s.promised) & Named("chosen", s.chosen) & Named("applied", s.applied) &
        Named("durable", s.durable) & Named("log_bytes", s.log_bytes) &
        Named("failure", s.failure) & Named("health", s.health);
  }
};

// Answered by a MembersReport.
struct MembersInquiry {
  bool is_linearizable = true;  // otherwise the server says what it knows, also without a leader
  friend PAXOS_SERIALIZE(MembersInquiry, is_linearizable);
};

struct MembersReport {
  ClusterId cluster{};
  MembersStatus members{};
  std::vector<NodeId> heard_of{};  // the founders whose disks this server knows to hold something
  friend PAXOS_SERIALIZE(MembersReport, cluster, members, heard_of);
};

// Like a MemberChange, it is answered by a ChangeAnswer, and asked again while that is under way.
struct HandOverInquiry {
  NodeId to{};
  friend PAXOS_SERIALIZE(HandOverInquiry, to);
};

// Answered by a LocalReport [R2].
struct LocalInquiry {
  std::string question{};
  std::optional<Duration> max_age{};
  friend PAXOS_SERIALIZE(LocalInquiry, question, max_age);
};

// As LocalAnswer has it.
struct LocalReport {
  std::string answer{};
  std::optional<Duration> age{};
  friend PAXOS_SERIALIZE(LocalReport, answer, age);
};

// Answered by the Outline (history.h) of the server that is asked.
struct OutlineInquiry {
  friend PAXOS_SERIALIZE(OutlineInquiry);
};

namespace detail {
// Answered by a VerdictReport.
struct VerdictInquiry {
  friend PAXOS_SERIALIZE(VerdictInquiry);
};

// Clients read only `whole`. The other fields stay because release 0.6 decodes them.
struct VerdictReport {
  StatusReport report{};
  ServerVerdict verdict{};
  std::optional<NodeStatus> whole{};
  template <class Archive>
  friend void serialize(Archive& ar, VerdictReport& r, unsigned version) {
    ar& Named("report", r.report) & Named("verdict", r.verdict);
    paxos::detail::SerializeFields(ar, r.whole, version);
  }
};

// ---- Servers of release 0.6 and earlier refuse these.
// Answered by the shapes that are agreed in the log [U3].
struct ShapesInquiry {
  friend PAXOS_SERIALIZE(ShapesInquiry);
};

// Like a MemberChange: holds the machine level, or lets it rise again [U3].
struct HoldInquiry {
  bool holds = true;
  friend PAXOS_SERIALIZE(HoldInquiry, holds);
};

// Like a MemberChange, but for the server `keeper`, whether or not it leads [C5].
struct KeepInquiry {
  NodeId keeper{};
  std::uint64_t token = 0;  // drawn for each request of the operator
  friend PAXOS_SERIALIZE(KeepInquiry, keeper, token);
};
}  // namespace detail

// A Question is for ServiceMachine::Answer.
using Inquiry = std::variant<Question, StatusInquiry, MembersInquiry, MemberChange, HandOverInquiry,
                             LocalInquiry, ReadEmitted, OutlineInquiry, detail::VerdictInquiry,
                             detail::ShapesInquiry, detail::HoldInquiry, detail::KeepInquiry>;

}  // namespace paxos::service
