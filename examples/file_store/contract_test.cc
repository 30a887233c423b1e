// The contract suite, run against FileStore. Link it with quorate::paxos and GTest::gtest_main.
#include "file_store.h"
#include "storage/contract/file_disk.h"

namespace example::contract_test {

using namespace paxos;
using namespace paxos::storage;

struct Opener {
  static Result<std::unique_ptr<FileStore>> Open(const std::string& directory, Post post,
                                                 StorageEvents& events) {
    if (std::filesystem::is_empty(directory)) {
      if (Status made = FileStore::Init(directory); !made.ok()) return made;
    }
    auto store = FileStore::Open(directory, std::move(post));
    if (store) (*store)->Start(events);
    return store;
  }
};

INSTANTIATE_TYPED_TEST_SUITE_P(FileStore, StorageContract, FileDisk<Opener>);

}  // namespace example::contract_test
