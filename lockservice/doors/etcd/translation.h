// A transaction of etcd as the steps of one edit (objects/edit.h), and the way back. A range, a put
// or a delete is a transaction of one operation.
//
// A put with a lease that depends on its key being absent gets a claim (S34): a wait for R
// on P if the key is "P/" and the lease's ID, and otherwise a try for X on the key's own name.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/doors/etcd/call.h"

namespace lockservice::doors::etcd {

// A comparison that is never met.
CompareKeys Never(KeySpan span);

class Translation {
 public:
  struct Claiming {
    std::size_t branch = 0;  // the step that finds the key absent
    bool if_met = true;      // or if it is not met
    std::size_t put = 0;
    bool is_recipe = false;
  };

  // Both must outlive it.
  Translation(const Call& call, const TxnRequest& txn);

  // kInvalidArgument, with etcd's text.
  [[nodiscard]] const paxos::Status& mistake() const { return mistake_; }
  // The first is a Branch. A comparison as a step of its own finds the key that a put needs.
  [[nodiscard]] const std::vector<EditStep>& steps() const { return steps_; }
  // The past revisions that listings ask for, by step.
  [[nodiscard]] const std::map<std::size_t, Revision>& pasts() const { return pasts_; }
  [[nodiscard]] const std::optional<Claiming>& claiming() const { return claiming_; }
  [[nodiscard]] bool ReachesClaim(const std::vector<StepResult>& results) const {
    return claiming_ && results.at(claiming_->branch).is_met == claiming_->if_met;
  }
  // Null: there is no claim.
  [[nodiscard]] const PutKey* claiming_put() const;

  [[nodiscard]] TxnResponse ResponseOf(const std::vector<StepResult>& results,
                                       Revision revision) const;

 private:
  // Keys that the branches around a step have found absent, each with its branch.
  struct Finding {
    std::size_t branch;
    bool if_met;
  };
  using Absent = std::map<std::string_view, Finding>;

  void Add(const TxnRequest& txn, const Absent& absent);
  void Add(const std::vector<RequestOp>& operations, const Absent& absent);
  void Add(const RangeRequest& range);
  void Add(const PutRequest& put, const Absent& absent);
  [[nodiscard]] CompareKeys ComparisonOf(const Compare& compare);
  KeySpan CheckedSpan(const std::string& key, const std::string& range_end);
  void Refuse(std::string_view why);

  [[nodiscard]] TxnResponse Respond(const TxnRequest& txn, const std::vector<StepResult>& results,
                                    const Header& header) const;
  [[nodiscard]] std::vector<KeyValue> Show(const KeyPage& page) const;

  const Call& call_;
  const TxnRequest& txn_;
  std::vector<EditStep> steps_;
  std::map<const void*, std::size_t> step_of_;  // each TxnRequest and each other RequestOp
  std::map<std::size_t, Revision> pasts_;
  std::optional<Claiming> claiming_;
  paxos::Status mistake_;
};

}  // namespace lockservice::doors::etcd
