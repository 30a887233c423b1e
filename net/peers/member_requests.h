// Changes of members and handovers that a program has asked for, and whose end it waits for. A node
// answers such a question at once with how far it is, so this asks again until the answer is final.
#pragma once

#include <functional>
#include <list>
#include <string>

#include "paxos/members/change.h"
#include "paxos/time.h"

namespace paxos {
class Node;
}

namespace paxos::net {

// Gets kDone, kRefused or kNotLeader.
using OnChangeDone = std::function<void(const ChangeAnswer& answer)>;
// Gets what a change waits for, in words.
using OnChangeProgress = std::function<void(const std::string& text)>;

class MemberRequests {
 public:
  // `node` must outlive it.
  explicit MemberRequests(Node& node) : node_(node) {}

  // As NodeLoop's. The functions may be empty, and may make further requests.
  void ChangeMembers(MemberChange change, OnChangeDone on_done, OnChangeProgress on_progress);
  void HandOver(NodeId to, OnChangeDone on_done);

  // After the node was drained. Returns when the node should be drained and asked again.
  Instant Ask(Instant now);

 private:
  struct Request {
    std::function<ChangeAnswer(Instant now)> ask{};
    OnChangeDone on_done{};
    OnChangeProgress on_progress{};
    ChangeAnswer last{};
  };

  Node& node_;
  std::list<Request> requests_;
};

}  // namespace paxos::net
