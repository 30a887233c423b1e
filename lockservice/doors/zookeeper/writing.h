// A request that changes nodes: create, delete, setData, check, or a multi of them. It becomes one
// edit (objects/edit.h), and the result of that becomes its reply.
//
// The nodes of the lock recipes get a claim on the lock whose name is their parent's path [S34].
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "lockservice/doors/zookeeper/tree.h"

namespace lockservice::doors::zookeeper {

bool IsWrite(Op op);
// The contender that an edit has created, or null.
const KeyRecord* NewContenderOf(const Edited& edited);

class Writing {
 public:
  Writing(Op op, Reader& in, const Tree& tree, LeaseId session);

  // Once. None: the request is refused as it stands.
  std::optional<EditKeys> TakeEdit();

  // For a request without an edit.
  Verdict AnswerRefusal(Writer& out) const;
  // For any fault but those of the session. A multi that fails says so in its fields, so its code
  // is kOk, and yet it may have a `why`.
  Verdict Answer(const Edited& edited, Writer& out) const;

 private:
  // One operation, and its steps up to but without `end`.
  struct Part {
    Op op{};
    std::size_t end = 0;
    std::size_t data_size = 0;
  };

  void AddMulti(Reader& in, const Tree& tree);
  void Add(Op op, Reader& in, const Tree& tree);
  Verdict AddCreate(Reader& in, const Tree& tree);
  Verdict AddChange(Op op, Reader& in, const Tree& tree);
  void Require(CompareKeys comparison, Code otherwise);
  std::optional<KeyClaim> ClaimOfDowngrade(std::string_view name, const Tree& tree);
  PutKey PutOf(std::string name, std::optional<std::string_view> data);
  void WriteResult(const Part& part, const Edited& edited, Writer& out) const;
  Verdict Fail(std::size_t failed, Verdict verdict, Writer& out) const;

  const bool is_multi_;
  const LeaseId session_;
  EditKeys edit_{KeySpace::kTree};
  std::vector<Part> parts_;
  std::map<std::size_t, Code> if_unmet_;              // by the step of a comparison
  std::optional<std::vector<KeyRecord>> ephemerals_;  // of the session, once they are needed
  Verdict refusal_{};                                 // the first
  std::size_t refused_part_ = 0;
  bool is_refused_whole_ = false;  // not all parts were read
};

}  // namespace lockservice::doors::zookeeper
