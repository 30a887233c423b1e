#include "sim/machine/folders.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <utility>

#include "sim/audit/mistakes.h"

namespace paxos::sim::detail {

Folders::~Folders() {
  std::error_code left_behind;
  if (!root_.empty()) std::filesystem::remove_all(root_, left_behind);
}

std::string Folders::Named(const std::string& name) {
  if (root_.empty()) {
    const bool is_in_memory =
        std::getenv("TMPDIR") == nullptr && std::filesystem::is_directory("/dev/shm");
    std::string root = is_in_memory ? "/dev/shm" : std::filesystem::temp_directory_path().string();
    root += "/quorate-sim-XXXXXX";
    const bool is_folder_made = mkdtemp(root.data()) != nullptr;
    PAXOS_CHECK("TMPDIR", is_folder_made, root);
    root_ = root;
  }
  std::string path = root_ + "/" + name;
  std::filesystem::create_directory(path);
  return path;
}

std::string Folders::Emptied(const std::string& name) {
  std::filesystem::remove_all(Named(name));
  return Named(name);
}

void Folders::Copy(const std::string& from, const std::string& to) {
  std::filesystem::copy(Named(from), Emptied(to), std::filesystem::copy_options::recursive);
}

void Folders::FlipBit(const std::string& name, std::uint64_t draw) {
  std::pair<std::uintmax_t, std::filesystem::path> largest;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(Named(name)))
    if (entry.is_regular_file()) largest = std::max(largest, {entry.file_size(), entry.path()});
  if (largest.first == 0) return;
  const auto at = static_cast<std::streamoff>(draw / 8 % largest.first);
  std::fstream file(largest.second, std::ios::in | std::ios::out | std::ios::binary);
  const auto byte = static_cast<unsigned>(file.seekg(at).get());
  file.seekp(at).put(static_cast<char>(byte ^ (1U << (draw % 8))));
}

MakeMachine Opening(MakeMachine make, std::uint64_t alive_max) {
  struct Shared {
    Folders folders;
    std::uint64_t made = 0;
  };
  return [make = std::move(make), alive_max, shared = std::make_shared<Shared>()] {
    std::unique_ptr<ServiceMachine> machine = make();
    DiskState* const database = machine->disk_state();
    if (database == nullptr) return machine;
    const std::uint64_t number = alive_max == 0 ? ++shared->made : ++shared->made % alive_max;
    const Status opened = database->Open(shared->folders.Emptied(std::to_string(number)));
    if (opened.ok()) return machine;
    throw ViolationOf({Mistake::kDatabaseFails, EvidenceLine("Open returns", opened.ToString())});
  };
}

}  // namespace paxos::sim::detail
