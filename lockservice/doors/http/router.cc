#include "lockservice/doors/http/router.h"

#include "lockservice/doors/http/api/api.h"

namespace lockservice::doors::http {

std::vector<Mount> AllMounts() {
  std::vector<Mount> mounts;
  mounts.push_back(PublicApiMount());
  mounts.push_back(ApiMount());
  return mounts;
}

}  // namespace lockservice::doors::http
