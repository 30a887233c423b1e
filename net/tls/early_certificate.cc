#include "net/tls/early_certificate.h"

#include <chrono>
#include <thread>
#include <utility>

#include "net/tls/tls.h"

namespace paxos::net {

void AwaitCertificate(const std::string& folder,
                      const std::function<void(const std::string&)>& say) {
  constexpr std::chrono::milliseconds kLookEvery{500};
  std::string said;
  while (!folder.empty() && IsNotValidYet(TlsFiles::In(folder))) {
    const auto tls = Tls::Load(folder);
    if (tls.has_value()) return;
    const std::string line = "waiting for the certificate: " + tls.error().message();
    if (std::exchange(said, line) != line) say(line);
    std::this_thread::sleep_for(kLookEvery);
  }
}

}  // namespace paxos::net
