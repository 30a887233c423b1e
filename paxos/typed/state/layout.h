// What a snapshot may hold while this program's types are ahead of the agreed shapes [U3], so that
// the former program can load it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <typeindex>
#include <utility>
#include <vector>

#include "paxos/typed/shapes/cursor.h"

namespace paxos::detail {

// A class whose BOOST_CLASS_VERSION is above the agreed one.
struct FormerClass {
  enum class Change : std::uint8_t {
    kAddsFields,  // the former version lacks some fields, and `serialize` does nothing else for it
    kConverts,    // the new fields may hold what the former ones held, so they must not be dropped
    kUnwritable,  // `serialize` can read the former version, but cannot write it
  };
  unsigned version = 0;
  std::optional<std::size_t> field_count{};  // in the agreed shapes; none if some are unseen
  Change change = Change::kUnwritable;
  // With kAddsFields: the offset and the size of each member that the former version lacks.
  std::vector<std::pair<std::size_t, std::size_t>> new_members{};
};

struct StateLayout {
  std::uint32_t level = 1;  // the agreed program's kLevel
  std::map<std::type_index, FormerClass> classes{};
  std::map<std::type_index, std::size_t> alternative_counts{};  // of variants that have grown
  std::set<std::type_index> new_exports{};
};

// Finds the classes of `layout` whose `serialize` computes a new field when it loads the former
// version. That is a conversion, since the program may keep only the new field up to date.
class ConversionWatch {
 public:
  explicit ConversionWatch(const StateLayout& layout) : layout_(layout) {}

  // `load` loads the former version into `object`, which has just been constructed.
  void Load(const std::type_info& type, const void* object, const std::function<void()>& load);
  [[nodiscard]] const std::set<std::type_index>& found() const { return found_; }

 private:
  const StateLayout& layout_;
  std::set<std::type_index> found_;
};

// The `form` of a shape begins so if Boost writes nothing about the type itself.
inline constexpr const char* kPlainForm = "plain ";
// A pointer with this form and a key stands for a class with BOOST_CLASS_EXPORT. No type has it as
// a part, since exported classes have no order.
inline constexpr const char* kExportForm = "export ";

// What CheckReads leaves out, since it holds only for Boost's archives. kForeign, as there.
Status CheckReadsState(const OwnShapes& own, const ProgramShapes& agreed);

// `agreed` has passed the checks. Each `change` is left to StateShapeFinder.
StateLayout LayoutFor(const OwnShapes& own, const ProgramShapes& agreed);

// Whether the state surely has no class version above 0.
bool HasOnlyFirstVersions(const ProgramShapes& shapes);

}  // namespace paxos::detail
