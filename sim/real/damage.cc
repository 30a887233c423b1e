#include "sim/real/damage.h"

#include <fmt/format.h>

#include <functional>
#include <vector>

namespace paxos::sim::real {
namespace {

struct Block {
  const std::string& path;
  const os::Inode& file;
  std::size_t number;
  std::size_t last;  // the last block of the file that is not all zeros
};

bool IsOfLog(const Block& block) { return block.path.ends_with(".log"); }

// Each file that has such a block is as likely as any other.
bool LoseOneOf(Server& server, Random& random, const std::function<bool(const Block&)>& may_lose) {
  os::Disk& disk = *server.machine->disk;
  const auto files = disk.Files();
  std::vector<std::vector<Block>> choices;
  for (const auto& [path, file] : files) {
    const std::size_t last_byte = file->durable.find_last_not_of('\0');
    if (last_byte == std::string::npos) continue;
    std::vector<Block> blocks;
    for (Block block{path, *file, 0, last_byte / os::kBlockBytes}; block.number <= block.last;
         ++block.number)
      if (may_lose(block)) blocks.push_back(block);
    if (!blocks.empty()) choices.push_back(std::move(blocks));
  }
  if (choices.empty()) return false;
  const std::vector<Block>& blocks = choices[random.Below(choices.size())];
  const Block& lost = blocks[random.Below(blocks.size())];
  const std::size_t offset = lost.number * os::kBlockBytes;
  std::string bytes(std::min(os::kBlockBytes, lost.file.durable.size() - offset), '\0');
  const bool is_garbage = random.Chance(1, 3);
  for (char& each : bytes) each = static_cast<char>(is_garbage ? random.Next() : 0);
  World::Say(fmt::format("on {}, block {} of {} in {} becomes {}", server.name(), lost.number + 1,
                         lost.last + 1, lost.path, is_garbage ? "garbage" : "zeros"));
  disk.Overwrite(lost.path, offset, bytes);
  server.may_find_damage = true;
  return true;
}

}  // namespace

bool LoseOldBlock(Server& server, Time settled, Random& random) {
  return LoseOneOf(server, random, [settled](const Block& block) {
    // A large record fills several blocks in one go, and the last record must stay whole.
    const std::vector<Time>& written_at = block.file.written_at;
    const bool is_amid_log = IsOfLog(block) && block.number > 0 && block.number < block.last &&
                             written_at[block.number + 1] < settled &&
                             written_at[block.number] + seconds{1} < written_at[block.last];
    return is_amid_log || (block.path.find("/snapshots/") != std::string::npos &&
                           block.file.written_at[block.number] < settled);
  });
}

bool LoseLastBlock(Server& server, Random& random) {
  // The log that was written last has the newest votes.
  Time newest{};
  for (const auto& [path, file] : server.machine->disk->Files()) {
    if (path.ends_with(".log") && !file->written_at.empty())
      newest = std::max(newest, *std::ranges::max_element(file->written_at));
  }
  return LoseOneOf(server, random, [newest](const Block& block) {
    return IsOfLog(block) && block.number == block.last &&
           block.file.written_at[block.number] + seconds{1} >= newest;
  });
}

bool LoseAnyBlock(Server& server, Random& random) {
  return LoseOneOf(server, random, [](const Block& /*block*/) { return true; });
}

}  // namespace paxos::sim::real
