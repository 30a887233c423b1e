#include "lockservice/protocol.h"

template void paxos::EncodeTo(const lockservice::Request&, std::string*);
template void paxos::EncodeTo(const lockservice::Response&, std::string*);
template void paxos::EncodeTo(const lockservice::Operation&, std::string*);
template void paxos::EncodeTo(const lockservice::OperationReply&, std::string*);
template paxos::Result<lockservice::Request> paxos::Decode(std::string_view, unsigned);
template paxos::Result<lockservice::Response> paxos::Decode(std::string_view, unsigned);
template paxos::Result<lockservice::Operation> paxos::Decode(std::string_view, unsigned);
template paxos::Result<lockservice::OperationReply> paxos::Decode(std::string_view, unsigned);
