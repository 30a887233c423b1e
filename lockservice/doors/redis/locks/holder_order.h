// Redis runs commands in the order in which they come, whatever their connections are. A pool gives
// one holder several connections, so its look could overtake its lock, or its unlock its renewal.
// Here a command waits for the earlier ones at this server that name the same lock and holder.
//
// Other commands run side by side, and so do tries: many pollers may use one value.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

namespace lockservice::doors::redis {

class HolderOrder {
 public:
  // Two holders that collide only wait for each other.
  using Holder = std::size_t;
  static Holder HolderOf(std::string_view lock, std::string_view note) {
    const std::hash<std::string_view> hash;
    return hash(lock) * 31 + hash(note);
  }
  enum class Kind : std::uint8_t { kTry, kOther };

  // The place of one connection's command.
  class Place {
   public:
    explicit Place(HolderOrder& order) : order_(order) {}
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;
    ~Place() { Leave(); }

    void Enter(Holder holder, Kind kind);
    // If it waits after the last Enter. `on_turn` must not enter or leave.
    void WhenFirst(std::function<void()> on_turn) { on_turn_ = std::move(on_turn); }
    void Leave();
    [[nodiscard]] bool waits() const { return blocked_ > 0; }
    [[nodiscard]] bool has_entered() const { return !holders_.empty(); }

   private:
    HolderOrder& order_;
    std::uint64_t arrival_ = 0;
    std::vector<Holder> holders_;
    std::size_t blocked_ = 0;  // at so many of them
    std::function<void()> on_turn_;
  };

 private:
  struct Entry {
    Place* place = nullptr;
    Kind kind = Kind::kOther;
    bool waits = false;
  };
  using Lines = std::map<std::pair<Holder, std::uint64_t>, Entry>;
  static bool MayRun(const Lines& lines, Lines::const_iterator entry);
  Lines& LinesOf(Holder holder) { return lines_.at(holder % lines_.size()); }

  std::array<Lines, 512> lines_;  // by hash, so that most are empty and need no search
  std::uint64_t arrivals_ = 0;
};

}  // namespace lockservice::doors::redis
