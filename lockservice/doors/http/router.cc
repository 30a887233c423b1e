#include "lockservice/doors/http/router.h"

#include "lockservice/doors/console/console.h"
#include "lockservice/doors/consul/mounts.h"
#include "lockservice/doors/etcd/mounts.h"
#include "lockservice/doors/http/api/api.h"

namespace lockservice::doors::http {

std::vector<Mount> AllMounts() {
  std::vector<Mount> mounts;
  mounts.push_back(PublicApiMount());
  mounts.push_back(ApiMount());
  mounts.push_back(etcd::PublicMount());
  mounts.push_back(etcd::CallsMount());
  mounts.push_back(etcd::GrpcMount());
  mounts.push_back(consul::CallsMount());
  mounts.push_back(console::ConsoleMount());
  return mounts;
}

}  // namespace lockservice::doors::http
