// The example store of release 0.2 wrote this directory, as the only server of its cluster.
#include <gtest/gtest.h>

#include <filesystem>

#include "quorate/service.h"
#include "test_paths.h"
#include "tests/rig/free_ports.h"
#include "tests/rig/process.h"
#include "tests/storage/bytes_store.h"
#include "tests/storage/temp_directory.h"

namespace paxos::service::released_store_test {

// "colour" was put as red and swapped for green, and a swap of "shape" was refused.
TEST(ReleasedStoreTest, ItsDirectoryOpensWholeAndGoesOn) {
  namespace fs = std::filesystem;
  const storage::TempDirectory temp;
  ServiceOptions options{
      .directory = temp / "a", .call_timeout = rig::kLong, .storage = {.free_bytes_min = 0}};
  const std::vector<int> ports = rig::FreePorts(2);
  options.peer_listen = "127.0.0.1:" + std::to_string(ports.at(0));
  options.client_listen = "127.0.0.1:" + std::to_string(ports.at(1));
  fs::copy(QUORATE_SOURCE_DIR "/tests/storage/released/0.2/store", options.directory,
           fs::copy_options::recursive);
  for (const auto& file : fs::recursive_directory_iterator(temp / ""))
    fs::permissions(file, fs::perms::owner_all);

  for (const char* colour : {"green", "blue"}) {
    const auto service = Service::Start(options, std::make_unique<::Store>());
    ASSERT_TRUE(service) << service.error().message();
    EXPECT_EQ(*(*service)->Ask("shape").get(), "round");
    EXPECT_EQ(*(*service)->Call(Encode(::Write{"colour", "blue", colour})).get(), "ok");
  }
}

}  // namespace paxos::service::released_store_test
