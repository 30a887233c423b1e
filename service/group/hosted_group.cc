#include "service/group/hosted_group.h"

#include <utility>

#include "service/group/running_server.h"

namespace paxos::service::detail {

HostedGroup::HostedGroup(std::string name, std::shared_ptr<Environment> environment, Ports ports,
                         storage::detail::Journal* journal, storage::detail::TableFiles& tables)
    : name_(std::move(name)),
      environment_(std::move(environment)),
      ports_(std::move(ports)),
      journal_(journal),
      tables_(tables) {}

void HostedGroup::Equip(ShellParts& parts) {
  parts.disk.table_files = &tables_;
  parts.transport.shared_port = ports_.peers;
  parts.transport.trunks = ports_.trunks;
  parts.replay = &replay_;
}

Status HostedGroup::AttachToJournal(storage::LevelDbStorage& disk) {
  return journal_ != nullptr ? disk.AttachTo(*journal_, net::DrawFromSystem() | 1U) : Status::Ok();
}

void HostedGroup::OnStarted(RunningServer& server) {
  const std::lock_guard lock(mutex_);
  server_ = &server;
  if (must_stop_) server_->Stop();
}

void HostedGroup::OnGone() {
  replay_.End();  // the machine may have thrown
  const std::lock_guard lock(mutex_);
  if (server_ != nullptr) past_metrics_ = server_->metrics();
  server_ = nullptr;
}

void HostedGroup::Stop() {
  const std::lock_guard lock(mutex_);
  must_stop_ = true;
  if (server_ != nullptr) server_->Stop();
}

void HostedGroup::HandOver(NodeId to) {
  const std::lock_guard lock(mutex_);
  if (server_ != nullptr) server_->HandOver(to);
}

std::optional<ServerMetrics> HostedGroup::metrics() const {
  const std::lock_guard lock(mutex_);
  return server_ != nullptr ? std::optional(server_->metrics()) : std::nullopt;
}

std::optional<MembersStatus> HostedGroup::MembersIfLed() const {
  const std::lock_guard lock(mutex_);
  return server_ != nullptr ? server_->MembersIfLed() : std::nullopt;
}

bool HostedGroup::IsLeadChosen() const {
  const std::lock_guard lock(mutex_);
  return server_ != nullptr && server_->is_lead_chosen();
}

std::optional<ServerMetrics> HostedGroup::past_metrics() const {
  const std::lock_guard lock(mutex_);
  return past_metrics_;
}

bool HostedGroup::HasEnded() const {
  const std::lock_guard lock(mutex_);
  return server_ != nullptr && server_->WaitFor(Duration{}).has_value();
}

}  // namespace paxos::service::detail
