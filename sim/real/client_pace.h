// When a client sends its requests to one group, and of which kind. It also notes since when the
// client has had no answer, which availability.h judges. All state is in the World.
#pragma once

#include <cstddef>

#include "sim/real/world.h"

namespace paxos::sim::real {

struct ClientPace {
  // Whether the next request is a question. A kind that has got no answer is tried again first.
  [[nodiscard]] bool DrawIsQuestion(Random& random) const;
  void OnAsking(bool is_question) const;
  void OnAnswer(bool is_question) const;
  // News of another cluster is an answer too, and ClientJudge checks that it is true.
  void OnToldOfAnother(bool is_question) const;
  // The program has a new client, which knows no cluster yet.
  void OnNewClient() const { waits().trusted.reset(); }
  // Sleeps until the next request is due. All clients have busy and quiet spells together, and some
  // clients and groups are slow all the time.
  void Rest(Random& random) const;

  World& world;
  std::size_t client = 0;
  std::size_t group = 0;

 private:
  [[nodiscard]] Duration DrawRest(Random& random) const;
  [[nodiscard]] Waits& waits() const { return world.clients[client].waits_since[group]; }
};

}  // namespace paxos::sim::real
