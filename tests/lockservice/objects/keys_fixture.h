// A log at the level that has keys, and edits in few words.
#pragma once

#include "tests/lockservice/objects/leases_fixture.h"

namespace lockservice {

class KeysFixture : public LeasesFixture {
 protected:
  explicit KeysFixture(const LockTableOptions& options = {}, std::uint32_t level = kKeysLevel)
      : LeasesFixture(options) {
    tenant = {Door::kEtcd, "user"};
    log.RaiseLevel(level);
  }

  static PutKey Put(std::string name, std::string bytes, LeaseId lease = {}) {
    return {.name = std::move(name), .bytes = std::move(bytes), .lease = lease};
  }
  static CompareKeys Is(std::string name, KeyField field, std::uint64_t number) {
    return {{std::move(name)}, field, Relation::kEqual, number};
  }

  // In `space`. The whole reply is in edited().
  EditFault Edit(std::vector<EditStep> steps) {
    Act(EditKeys{space, std::move(steps)});
    return edited().fault;
  }
  [[nodiscard]] const Edited& edited() const { return std::get<Edited>(reply); }

  // Its `writes` is 0 if there is no such key.
  [[nodiscard]] KeyRecord KeyOf(const std::string& name) const {
    const KeyPage page = log.locks().Read({space, {{name}}}).value_or(KeyPage{});
    return page.keys.empty() ? KeyRecord{} : page.keys.front();
  }
  // "a=1 b=2 ", or "forgotten".
  static std::string TextOf(const std::optional<KeyPage>& page) {
    std::string text = page ? "" : "forgotten";
    for (const KeyRecord& key : page.value_or(KeyPage{}).keys)
      text += key.name + "=" + key.bytes + " ";
    return text;
  }
  // The oldest first.
  [[nodiscard]] std::string Keys(const std::string& prefix, Revision at = {}) const {
    return TextOf(log.locks().Read({space, {KeySpan::OfPrefix(prefix), KeyField::kCreated}, at}));
  }

  KeySpace space = KeySpace::kFlat;
};

}  // namespace lockservice
