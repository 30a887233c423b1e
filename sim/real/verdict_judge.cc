#include "sim/real/verdict_judge.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <thread>

#include "service/common/protocol.h"
#include "service/files/authority_folder.h"
#include "service/group/protection.h"

namespace paxos::sim::real {
namespace {

// A server looks at its files each second, and publishes its status more often.
constexpr Duration kTimeToNotice = seconds{3};

// Clients that say their hello, and then nothing.
class Crowd {
 public:
  Crowd(const Server& server, ClusterId cluster) {
    const net::Address address = *service::detail::ListenAddress({}, server.ClientAddress());
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(address.port);
    ::inet_pton(AF_INET, address.host.c_str(), &to.sin_addr);
    std::string hello;
    AppendFrame(FrameType::kHello, 0, net::Hello{.cluster = cluster}, &hello);
    while (sockets_.size() < kClientsOfASmallPort * 3 / 2) {
      const int fd = sockets_.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0));
      static_cast<void>(::connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to));
      while (::send(fd, hello.data(), hello.size(), MSG_NOSIGNAL) < 0 && errno == EAGAIN)
        std::this_thread::sleep_for(milliseconds{5});
    }
  }
  ~Crowd() {
    for (const int fd : sockets_) ::close(fd);
  }
  Crowd(const Crowd&) = delete;
  Crowd& operator=(const Crowd&) = delete;

 private:
  std::vector<int> sockets_;
};

// Such a server cannot know yet what its clients know: that a certificate has expired. Nor may it
// take their word, or one client with a wrong clock would take every server out of service.
bool IsClockBehind(const Server& server) {
  const os::Machine& machine = *server.machine;
  const Duration theirs = machine.clock.Read(World::now()).time_since_epoch() + machine.epoch;
  return theirs + seconds{1} < std::chrono::system_clock::now().time_since_epoch();
}

// After a while, so that the verdict had the time to follow.
void Compare(World& world, const Deployment& deployment, const Server& server, const Visit& old,
             const std::string& trouble) {
  std::this_thread::sleep_for(kTimeToNotice);
  const Result<ServerVerdict> verdict = old.ask();
  if (!verdict)
    return world.Fail("VERDICT", "since " + trouble + ", " + server.name() +
                                     " answers no older client: " + verdict.error().message());
  const Result<Visit> fresh = deployment.VisitServer(server);
  if (!verdict->is_ready || fresh) return;
  if (verdict->Has(VerdictCause::kCertificateExpiry) && IsClockBehind(server)) return;
  world.Fail("VERDICT", "since " + trouble + ", " + server.name() + " serves no new client (" +
                            fresh.error().message() + "), but it is " + Describe(*verdict));
}

Status RenewWrongly(World& world, const Deployment& deployment, const Server& server,
                    const Visit& old, Random& random) {
  const service::detail::AuthorityFolder authority(old.authority, {0700, 0600});
  const net::Certified who = *service::detail::CertifiedIn(old.certificate);
  net::CertificateOrder wrong{.who = who};
  const bool is_useless = !who.groups.empty() && random.Chance(1, 2);
  if (is_useless)
    wrong.who.groups = {"other*"};
  else
    wrong.life.end = seconds{5};
  if (Status issued = authority.Issue(old.certificate, wrong); !issued.ok()) return issued;
  world.Hit(is_useless ? RealMark::kUselessCertificate : RealMark::kExpiredCertificate);
  std::this_thread::sleep_for(seconds{5});
  Compare(world, deployment, server, old,
          is_useless ? "its certificate names other groups" : "its certificate has expired");
  return authority.Issue(old.certificate, {.who = who});
}

}  // namespace

Status JudgeVerdict(World& world, const Deployment& deployment) {
  Random random = world.plan.chance.Of(Subject::kSwarm, 105);
  const Server& server = world.servers[random.Below(world.servers.size())];
  const Result<Visit> old = deployment.VisitServer(server);
  if (!old) return Status::Ok();  // a host may have no group left
  if (!old->certificate.empty()) return RenewWrongly(world, deployment, server, *old, random);
  if (!world.has_small_ports) return Status::Ok();
  const Crowd crowd(server, old->cluster);
  world.Hit(RealMark::kPortFull);
  Compare(world, deployment, server, *old, "a crowd has filled its port");
  return Status::Ok();
}

}  // namespace paxos::sim::real
