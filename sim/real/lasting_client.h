// A program's Client of one group, which outlives disasters as the manual says: the program makes a
// new one when errors tell of another cluster, or when the cluster has got another name.
#pragma once

#include <functional>
#include <memory>

#include "quorate/client.h"
#include "sim/real/instance_judge.h"

namespace paxos::sim::real {

class LastingClient {
 public:
  // With the cluster's present name.
  using Options = std::function<service::ClientOptions()>;

  LastingClient(World& world, Options options) : world_(world), options_(std::move(options)) {}

  // The former one may end, so no request must be under way. Null: the run has failed.
  service::Client* Get();
  // Of each request.
  void OnEnd(const Status& status);
  // Whether the present client has been served by any instance.
  [[nodiscard]] bool WasServed() const { return judge_->WasServed(); }
  [[nodiscard]] bool IsRenamed() const { return options_().cluster != cluster_; }

 private:
  World& world_;
  const Options options_;
  std::string cluster_;
  std::optional<ClientJudge> judge_;
  bool has_failed_ = false;  // since the last Get
  bool is_foreign_ = false;  // likewise
  int foreign_rounds_ = 0;
  std::unique_ptr<service::Client> client_;
};

}  // namespace paxos::sim::real
