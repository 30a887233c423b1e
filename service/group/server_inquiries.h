// Answers what clients ask of a group's server itself, and not of its machine: its status, its
// members and their changes, handovers, and an operator's decisions. It runs on the group's loop.
#pragma once

#include <optional>
#include <string>

#include "net/service/shell.h"
#include "paxos/dispatch/dispatcher.h"
#include "service/common/protocol.h"
#include "service/files/history.h"
#include "service/group/client_ports.h"
#include "service/group/lead_placement.h"
#include "service/group/watched_machine.h"

namespace paxos::service {

class ServerInquiries {
 public:
  // All that it is given must outlive it.
  ServerInquiries(const ShellOptions& options, bool has_own_transport, Shell& shell,
                  const ClientPorts& ports, detail::Dispatcher& dispatcher, WatchedMachine& machine,
                  const detail::History& history, std::optional<detail::LeadPlacement>& placement)
      : cluster_(options.transport.cluster),
        has_own_transport_(has_own_transport),
        shell_(shell),
        ports_(ports),
        dispatcher_(dispatcher),
        machine_(machine),
        history_(history),
        placement_(placement) {}

  // As DispatcherOwner::OnServerInquiry.
  void Answer(const Asker& asker, const Inquiry& inquiry, bool is_admin);
  // A response that nobody has asked for, which lists the members.
  [[nodiscard]] std::string MembersNews() const;

 private:
  [[nodiscard]] const Node& node() const { return sessions_.node(); }
  void On(const Asker& asker, const StatusInquiry& inquiry);
  void On(const Asker& asker, const MembersInquiry& inquiry);
  void On(const Asker& asker, const MemberChange& change);
  void On(const Asker& asker, const HandOverInquiry& inquiry);
  void On(const Asker& asker, const OutlineInquiry& inquiry);
  void On(const Asker& asker, const detail::VerdictInquiry& inquiry);
  void On(const Asker& asker, const detail::ShapesInquiry& inquiry);
  void On(const Asker& asker, const detail::HoldInquiry& inquiry);
  void On(const Asker& asker, const detail::KeepInquiry& inquiry);
  [[nodiscard]] std::string EncodedMembers() const;
  void Tell(const Asker& asker, const ChangeAnswer& answer);

  const ClusterId cluster_;
  const bool has_own_transport_;  // whose addresses mean what the program makes of them
  Shell& shell_;
  const ClientPorts& ports_;
  detail::Dispatcher& dispatcher_;
  SessionServer& sessions_ = dispatcher_.sessions();
  WatchedMachine& machine_;
  const detail::History& history_;
  std::optional<detail::LeadPlacement>& placement_;
};

}  // namespace paxos::service
