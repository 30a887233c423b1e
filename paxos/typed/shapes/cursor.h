// Follows an archive through a value, and says which class versions and alternatives another
// program has at that place [U3]. That program's shapes are the agreed ones, or those of a client.
//
// It goes by the place and not by the C++ type, since a later version may use one type where the
// other program has two. Where a `serialize` takes a branch that the shapes have not seen, the
// cursor knows nothing, and allows everything.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <typeinfo>
#include <vector>

#include "paxos/typed/shapes/compare.h"
#include "paxos/typed/shapes/model.h"

namespace paxos::detail {

class ShapeCursor;

// The shapes of this program, with what only the program itself knows of them. They never change,
// so any thread may use them.
struct OwnShapes {
  // Writes a reply or an answer anew, in the class versions that the cursor allows.
  using Rewrite = std::string (*)(std::string_view reply, ShapeCursor& cursor);

  ProgramShapes shapes{};
  std::string encoded{};
  std::vector<const std::type_info*> types{};  // by ShapeId
  std::vector<Rewrite> rewrite_reply{};        // by kind
  std::vector<Rewrite> rewrite_answer{};
};

class ShapeCursor {
 public:
  // At the request or the reply of a kind that both programs have. Both must outlive it.
  ShapeCursor(const OwnShapes& own, const ProgramShapes& other, KindList list, std::size_t kind,
              ShapeId KindShape::*part);

  // Around each value.
  void Enter(const std::type_info& type);
  void Leave() { places_.pop_back(); }

  // ---- in a class
  [[nodiscard]] unsigned NewestVersion() const;
  void ChooseVersion(unsigned version);
  // ---- in a variant. False: the other program lacks that alternative.
  bool ChooseAlternative(std::size_t index);

 private:
  struct Place {
    const TypeShape* own = nullptr;  // null: nothing is known here
    const TypeShape* other = nullptr;
    std::size_t version = 0;
    std::size_t next = 0;  // part or field
  };

  [[nodiscard]] Place PlaceOf(ShapeId own, ShapeId other) const;
  Place NextIn(Place& whole, const std::type_info& type) const;

  const OwnShapes& own_;
  const ProgramShapes& other_;
  const Place root_;
  std::vector<Place> places_;
};

}  // namespace paxos::detail
