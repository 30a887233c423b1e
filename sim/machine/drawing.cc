#include "sim/machine/drawing.h"

#include "paxos/codec/text_writer.h"
#include "paxos/core/reasons.h"
#include "sim/tools/picture.h"

namespace paxos::sim {
namespace {

Picture::Lane LaneOfClient(ClientId client) { return Picture::kClients + client.value(); }

std::string KeyOfResponse(SocketId socket, const std::string& bytes) {
  return "response " + ToText(socket) + " " + bytes;
}

}  // namespace

void MachineDrawing::OnRequestSent(ClientId from, NodeId to, const SessionRequest& request) {
  if (picture_ == nullptr) return;
  picture_->Send("request " + Encode(request),
                 {picture_->now(), LaneOfClient(from), std::nullopt, to.value(), "Request", 0,
                  words_.OfRequest(request)});
}

void MachineDrawing::OnResponseSent(NodeId from, SocketId to, const std::string& bytes) {
  if (picture_ == nullptr) return;
  picture_->Send(KeyOfResponse(to, bytes),
                 {picture_->now(), from.value(), std::nullopt, 0, "Response", 0,
                  words_.OfResponse(*paxos::detail::DecodeWithReasons<SessionResponse>(bytes))});
}

void MachineDrawing::OnResponse(ClientId to, SocketId from, const std::string& bytes) {
  if (picture_ == nullptr) return;
  if (Picture::Arrow* arrow = picture_->Arrive(KeyOfResponse(from, bytes)))
    arrow->to = LaneOfClient(to);
}

void MachineDrawing::OnAsked(ClientId client, CallId call, Payload what, const std::string& bytes) {
  if (picture_ == nullptr) return;
  const char* verb = what == Payload::kCall ? " calls " : " asks ";
  picture_->Open(LaneOfClient(client), "call", ToText(call),
                 "#" + ToText(call) + verb + words_.Of(what, bytes));
}

void MachineDrawing::OnTold(ClientId client, CallId call, Payload what, const std::string& bytes) {
  if (picture_ != nullptr) End(client, call, "is told " + words_.Of(what, bytes));
}

void MachineDrawing::OnFailed(ClientId client, CallId call, const std::string& why) {
  if (picture_ != nullptr) End(client, call, "fails: " + why);
}

void MachineDrawing::End(ClientId client, CallId call, const std::string& text) {
  picture_->Close(LaneOfClient(client), "call", ToText(call));
  picture_->Add(LaneOfClient(client), "told", 0, "#" + ToText(call) + " " + text);
}

}  // namespace paxos::sim
