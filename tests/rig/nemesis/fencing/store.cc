#include "tests/rig/nemesis/fencing/store.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace rig {

paxos::Result<std::shared_ptr<Store>> MapStore(const std::string& file) {
  const int fd = ::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  void* memory = MAP_FAILED;
  if (fd >= 0 && ::ftruncate(fd, sizeof(Store)) == 0)
    memory = ::mmap(nullptr, sizeof(Store), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  const int error = errno;
  if (fd >= 0) ::close(fd);
  if (memory == MAP_FAILED)
    return paxos::Status(paxos::ErrorCode::kIo, "map " + file + ": " + std::strerror(error));
  return std::shared_ptr<Store>(static_cast<Store*>(memory),
                                [](Store* store) { ::munmap(store, sizeof(Store)); });
}

}  // namespace rig
