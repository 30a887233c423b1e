#include "sim/real/world.h"

#include <utility>

#include "sim/real/os/memory.h"

namespace paxos::sim::real {
namespace {

std::string AddressOf(const os::Machine& machine, const char* port) {
  return "10.0.0." + std::to_string(machine.address & 0xff) + port;
}

}  // namespace

std::string Server::PeerAddress() const { return AddressOf(*machine, ":7101"); }
std::string Server::ClientAddress() const { return AddressOf(*machine, ":7201"); }
std::string Server::Description() const {
  return name() + "=" + PeerAddress() + "," + ClientAddress();
}

void World::Say(std::string_view text) {
  const os::InKernel in_kernel;
  os::kernel().Say(*os::kernel().scheduler.running().process, text);
}

void World::Fail(std::string_view tag, std::string_view what) {
  const os::InKernel in_kernel;
  if (violation) return;
  violation = {std::string(tag), os::kernel().trace.WithoutFolder(what), now()};
  Say("FAILED: " + violation->what);
  os::kernel().scheduler.Wake(os::kernel().processes.director());
}

void World::NoteDifference(std::string_view what) {
  const os::InKernel in_kernel;
  if (violation || !difference.empty()) return;
  difference = os::kernel().trace.WithoutFolder(what);
  Say("the versions differ: " + difference);
}

bool World::MayRefuseFormer() const {
  return !is_level_held && std::cmp_greater_equal(
                               std::ranges::count(servers, true, &Server::has_run_new), voters_min);
}

std::string World::InGroup(std::size_t group) const {
  return groups.size() > 1 ? "in group " + std::to_string(group) + ", " : "";
}

std::string World::Endpoints() const {
  std::string all;
  for (const Server& server : servers) all += (all.empty() ? "" : ",") + server.ClientAddress();
  return all;
}

}  // namespace paxos::sim::real
