#include "service/group/build_id.h"

#include <link.h>

#include <algorithm>
#include <span>
#include <typeinfo>
#include <utility>

#include "paxos/codec/crc32c.h"

namespace paxos::service::detail {
namespace {

struct BuildSearch {
  std::uintptr_t address = 0;
  bool is_executable = true;  // it is listed first
  std::uint32_t checksum = 0;
};

// The build id is a note. The few others change only with the build too.
int AddNotes(dl_phdr_info* object, std::size_t /*size*/, void* data) {
  BuildSearch& search = *static_cast<BuildSearch*>(data);
  const std::span segments(object->dlpi_phdr, object->dlpi_phnum);
  const auto has_address = [&](const auto& segment) {
    return segment.p_type == PT_LOAD &&
           search.address - (object->dlpi_addr + segment.p_vaddr) < segment.p_memsz;
  };
  if (!std::exchange(search.is_executable, false) && std::ranges::none_of(segments, has_address))
    return 0;
  for (const auto& segment : segments) {
    if (segment.p_type != PT_NOTE) continue;
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers
    const auto* const notes = reinterpret_cast<const char*>(object->dlpi_addr + segment.p_vaddr);
    search.checksum = Crc32c({notes, segment.p_memsz}, search.checksum);
  }
  return 0;
}

}  // namespace

std::uint32_t BuildOf(const ServiceMachine& machine) {
  const char* const name = typeid(machine).name();
  BuildSearch search{.address = reinterpret_cast<std::uintptr_t>(name), .checksum = Crc32c(name)};
  dl_iterate_phdr(AddNotes, &search);
  return search.checksum | 1U;
}

}  // namespace paxos::service::detail
