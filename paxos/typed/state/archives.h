// Boost's binary archives, as they save and load the state of a typed machine.
//
// A user's `serialize` still gets a binary_oarchive or binary_iarchive, since programs name these
// types, instantiate for them and export classes for them. What these archives would lose is fixed
// by overloads and specializations, in the other headers of this folder. Those also apply to a
// program's own binary archives, so they change bytes or refuse only where `Of` finds one of ours.
#pragma once

#include <algorithm>
#include <boost/archive/binary_iarchive.hpp>
#include <boost/archive/binary_oarchive.hpp>
#include <boost/core/demangle.hpp>
#include <cstring>
#include <functional>
#include <map>
#include <memory>
#include <stdexcept>
#include <streambuf>
#include <string>
#include <typeinfo>
#include <utility>
#include <vector>

#include "paxos/base/stack.h"
#include "paxos/snapshots/save_purpose.h"
#include "paxos/state_source.h"
#include "paxos/typed/state/layout.h"
#include "paxos/typed/state/tracking.h"

namespace paxos::detail {

using boost::archive::binary_iarchive;
using boost::archive::binary_oarchive;

inline std::string NameOfType(const std::type_info& type) {
  return boost::core::demangle(type.name());
}

// Ends a save or a load, and says what could not come back, or cannot be compared.
struct StateRefused : std::runtime_error {
  explicit StateRefused(const std::string& why, ErrorReason given = ErrorReason::kUnspecified)
      : std::runtime_error(why), reason(given) {}
  ErrorReason reason;
};

// Ends a save or a load. Each level of Boost's recursion passes through a buffer, which throws it.
struct StateTooDeep : std::runtime_error {
  explicit StateTooDeep(const StackGuard& stack)
      : std::runtime_error("it is nested too deeply for a stack of " +
                           std::to_string(stack.stack_bytes() / 1024) + " KiB") {}
  [[noreturn, gnu::noinline]] static void Throw(const StackGuard& stack) {
    throw StateTooDeep(stack);
  }
};

inline constexpr std::size_t kStatePieceBytes = std::size_t{256} * 1024;

class SinkBuffer final : public std::streambuf {
 public:
  // With `piece_bytes` of 0, the sink gets each value by itself.
  SinkBuffer(const FrozenState::Sink& sink, std::size_t piece_bytes)
      : sink_(sink), piece_bytes_(piece_bytes) {}

  // The next `count` bytes, which the caller fills.
  char* Extend(std::size_t count) {
    if (piece_.size() - used_ < count) piece_.resize(std::max(2 * piece_.size(), used_ + count));
    return piece_.data() + std::exchange(used_, used_ + count);
  }

  const Status& Flush() {
    if (status_.ok()) status_ = sink_({piece_.data(), used_});
    used_ = 0;
    return status_;
  }
  // False: the sink has failed.
  bool FlushIfFull() { return used_ < piece_bytes_ || Flush().ok(); }

 private:
  std::streamsize xsputn(const char* bytes, std::streamsize count) override {
    if (stack_.IsNearTheEnd()) StateTooDeep::Throw(stack_);
    const auto size = static_cast<std::size_t>(count);
    std::copy_n(bytes, size, Extend(size));
    return FlushIfFull() ? count : 0;
  }

  const FrozenState::Sink& sink_;
  const std::size_t piece_bytes_;
  std::string piece_;
  std::size_t used_ = 0;  // of `piece_`
  Status status_;
  StackGuard stack_;
};

class SourceBuffer final : public std::streambuf {
 public:
  explicit SourceBuffer(StateSource& source) : source_(source) {}

 private:
  std::streamsize xsgetn(char* bytes, std::streamsize count) override {
    if (stack_.IsNearTheEnd()) StateTooDeep::Throw(stack_);
    if (count == 0 || egptr() - gptr() < count) return std::streambuf::xsgetn(bytes, count);
    std::memcpy(bytes, gptr(), static_cast<std::size_t>(count));
    gbump(static_cast<int>(count));
    return count;
  }
  int_type underflow() override {
    piece_ = source_.Read(kStatePieceBytes).value_or("");
    setg(piece_.data(), piece_.data(), piece_.data() + piece_.size());
    return piece_.empty() ? traits_type::eof() : traits_type::to_int_type(piece_.front());
  }

  StateSource& source_;
  std::string piece_;
  StackGuard stack_;
};

// [U3] The former program could not load the state. It raises no alarm in a comparison.
inline StateRefused NotAgreed(const SavePurpose& purpose, const std::string& why) {
  return StateRefused(
      why + ". The state is saved once all servers run this version and the level is not held",
      purpose.is_compared ? ErrorReason::kNotComparable : ErrorReason::kUnspecified);
}

inline std::string WhyFieldIsNeverSaved(std::uint32_t level) {
  const std::string number = std::to_string(level);
  return "has a field with Since<" + number + ">, which no snapshot would have. Give the state " +
         "machine a kLevel of " + number;
}

// Boost asks a class for its version just before it writes that, and does not say for which
// archive.
inline thread_local const std::type_info* class_of_next_version = nullptr;

// What a save has found besides the bytes.
struct StateNotes {
  // A digest for each type of container whose order may not come back (orders.h).
  std::map<const std::type_info*, std::size_t> orders{};
  bool has_dropped_field = false;  // of a higher level
};

class StateOutput final : public binary_oarchive {
 public:
  // `vouches`: the program says that equal states have equal bytes, whatever their containers.
  struct Terms {
    SavePurpose purpose{};
    bool vouches = false;
    std::uint32_t program_level = UINT32_MAX;
    const StateLayout* layout = nullptr;  // null: all that the program has
    // The sink gets each value by itself, and no counts or numbers of objects.
    bool is_for_digest = false;
  };
  StateOutput(SinkBuffer& buffer, std::uint32_t level, const Terms& terms)
      : binary_oarchive(buffer, boost::archive::no_codecvt),
        buffer_(buffer),
        level_(level),
        terms_(terms) {}

  // Null for an archive of the program's own.
  static StateOutput* Of(binary_oarchive& archive) {
    return typeid(archive) == typeid(StateOutput) ? static_cast<StateOutput*>(&archive) : nullptr;
  }

  [[nodiscard]] SinkBuffer& buffer() const { return buffer_; }
  [[nodiscard]] const SavePurpose& purpose() const { return terms_.purpose; }
  [[nodiscard]] bool is_for_digest() const { return terms_.is_for_digest; }
  [[nodiscard]] Tracking& tracking() { return tracking_; }

  // ---- [U3] what the former program lacks
  // `type` may be null.
  [[nodiscard]] unsigned VersionOf(const std::type_info* type, unsigned newest) const {
    const FormerClass* const former = newest == 0 || type == nullptr ? nullptr : FormerOf(*type);
    return former == nullptr ? newest : former->version;
  }
  // Returns the version to save.
  [[nodiscard]] unsigned OnClass(const std::type_info& type, unsigned newest) const {
    const FormerClass* const former = FormerOf(type);
    if (former == nullptr) return newest;
    if (former->change != FormerClass::Change::kUnwritable) return former->version;
    throw NotAgreed(purpose(), "serialize cannot write version " + std::to_string(former->version) +
                                   " of " + NameOfType(type) + ", which the former program needs");
  }
  void OnAlternative(const std::type_info& variant, std::size_t index) const {
    if (terms_.layout == nullptr || terms_.layout->alternative_counts.empty()) return;
    const auto count = terms_.layout->alternative_counts.find(variant);
    if (count == terms_.layout->alternative_counts.end() || index < count->second) return;
    throw NotAgreed(purpose(), "the former program lacks alternative " + std::to_string(index + 1) +
                                   " of " + NameOfType(variant));
  }
  void OnExported(const std::type_info& type) const {
    if (terms_.layout != nullptr && terms_.layout->new_exports.contains(type))
      throw NotAgreed(purpose(), "the former program does not export " + NameOfType(type));
  }
  bool WritesFieldOf(std::uint32_t level) {
    if (level > terms_.program_level) throw StateRefused("it " + WhyFieldIsNeverSaved(level));
    notes_.has_dropped_field = notes_.has_dropped_field || level > level_;
    return level <= level_;
  }

  std::size_t& DigestOfOrder(const std::type_info& container) { return notes_.orders[&container]; }
  [[nodiscard]] const StateNotes& notes() const { return notes_; }

  // [C4] Servers with equal states may write other bytes for this value.
  void OnUnequalBytes(const std::type_info& type, const char* why) const {
    if (!terms_.purpose.is_compared || terms_.vouches) return;
    throw StateRefused(
        "equal states may have different snapshots, since " + NameOfType(type) + " " + why,
        ErrorReason::kNotComparable);
  }

  void OnQuad() { has_quad_ = true; }  // see long_doubles.h
  [[nodiscard]] bool has_quad() const { return has_quad_; }

  // The next pointer that is saved will own its object when it is loaded.
  enum class Owner : std::uint8_t { kNone, kShared, kSole };
  void OnOwner(const std::type_info& pointee, Owner owner) {
    last_pointee_ = &pointee;
    next_owner_ = owner;
  }
  // The archive is on the stack, which grows downwards.
  [[nodiscard]] bool IsLocalVariable(const void* address) const {
    const std::less<const void*> below;
    return below(__builtin_frame_address(0), address) && below(address, this);
  }
  // Until the save ends, so that no other object gets its address.
  void Keep(std::shared_ptr<const void> object) { kept_.push_back(std::move(object)); }
  // Of the last such pointer; null before the first.
  [[nodiscard]] const std::type_info* last_pointee() const { return last_pointee_; }
  // True at the first question for a class.
  bool IsNewDerivedClass(const std::type_info& type) {
    if (std::ranges::find(derived_, &type) != derived_.end()) return false;
    derived_.push_back(&type);
    return true;
  }

 private:
  // Boost's tracking writes through these. A pointer is its class and then, unless it is null, the
  // id of a new object or a reference to an earlier one. A tracked value has no class.
  void vsave(const boost::archive::class_id_type id) override {
    is_in_pointer_ = static_cast<int>(id) >= 0;
    if (!is_in_pointer_) next_owner_ = Owner::kNone;
    *this << id;
  }
  void vsave(const boost::archive::class_id_reference_type id) override {
    is_in_pointer_ = true;
    *this << id;
  }
  void vsave(const boost::archive::object_id_type /*id*/) override {
    Tracking::Object& object = tracking_.Add();
    object.is_on_heap = std::exchange(is_in_pointer_, false);
    object.has_sole_owner = std::exchange(next_owner_, Owner::kNone) == Owner::kSole;
    SaveNumber(object);
  }
  void vsave(const boost::archive::object_reference_type id) override {
    Tracking::Object& object = tracking_.at(static_cast<std::uint32_t>(id));
    if (const Owner owner = std::exchange(next_owner_, Owner::kNone); owner != Owner::kNone)
      AddOwner(object, owner);
    if (std::exchange(is_in_pointer_, false) || !tracking_.MayBeAnother(object))
      return SaveNumber(object);
    tracking_.Renumber(object);
    SaveNumber(object);
    object.serializer->save_object_data(*this, object.address);
  }
  void vsave(const boost::archive::version_type version) override {
    const std::type_info* const type = std::exchange(class_of_next_version, nullptr);
    *this << boost::archive::version_type(VersionOf(type, version));
  }
  void vsave(const boost::archive::class_id_optional_type id) override { *this << id; }
  void vsave(const boost::archive::class_name_type& name) override { *this << name; }
  void vsave(const boost::archive::tracking_type tracking) override {
    class_of_next_version = nullptr;
    *this << tracking;
  }

  [[nodiscard]] const FormerClass* FormerOf(const std::type_info& type) const {
    if (terms_.layout == nullptr || terms_.layout->classes.empty()) return nullptr;
    const auto former = terms_.layout->classes.find(type);
    return former == terms_.layout->classes.end() ? nullptr : &former->second;
  }
  void SaveNumber(const Tracking::Object& object) {
    *this << boost::archive::object_id_type(std::size_t{object.number});
  }
  void AddOwner(Tracking::Object& object, Owner owner) const {
    if (!object.is_on_heap) {
      throw StateRefused("a smart pointer to " + NameOfType(*last_pointee_) +
                         " points into another object, and would own that part once it is loaded");
    }
    if (owner == Owner::kSole && std::exchange(object.has_sole_owner, true)) {
      throw StateRefused("two unique_ptr to " + NameOfType(*last_pointee_) +
                         " have one address, and would own one object once they are loaded. Let "
                         "serialize name each pointer once, and no pointer to a local copy");
    }
  }

  SinkBuffer& buffer_;
  const std::uint32_t level_;
  const Terms terms_;
  bool has_quad_ = false;
  bool is_in_pointer_ = false;
  Owner next_owner_ = Owner::kNone;
  const std::type_info* last_pointee_ = nullptr;
  Tracking tracking_;
  StateNotes notes_;
  std::vector<std::shared_ptr<const void>> kept_;
  std::vector<const std::type_info*> derived_;
};

// In form 2, an enum may be wider than an int (values.h).
enum class StateForm : std::uint8_t { kFirst = 1, kExact = 2 };

// What the first record of a snapshot says.
struct StateHeading {
  StateForm form = StateForm::kExact;
  std::uint32_t level = 1;
};

// A trial refuses a container whose elements come out of order (orders.h).
enum class LoadPurpose : std::uint8_t { kRestore, kTrial };

class StateInput final : public binary_iarchive {
 public:
  StateInput(std::streambuf& buffer, StateHeading heading, LoadPurpose purpose,
             ConversionWatch* watch)
      : binary_iarchive(buffer, boost::archive::no_codecvt),
        heading_(heading),
        purpose_(purpose),
        watch_(watch) {}

  // Null for an archive of the program's own.
  static StateInput* Of(binary_iarchive& archive) {
    return typeid(archive) == typeid(StateInput) ? static_cast<StateInput*>(&archive) : nullptr;
  }

  [[nodiscard]] StateForm form() const { return heading_.form; }
  [[nodiscard]] std::uint32_t level() const { return heading_.level; }
  [[nodiscard]] bool is_trial() const { return purpose_ == LoadPurpose::kTrial; }
  [[nodiscard]] ConversionWatch* watch() const { return watch_; }  // mostly null

  void OnSubnormalQuad() { has_subnormal_quad_ = true; }  // see long_doubles.h
  [[nodiscard]] bool has_subnormal_quad() const { return has_subnormal_quad_; }

 private:
  const StateHeading heading_;
  const LoadPurpose purpose_;
  ConversionWatch* const watch_;
  bool has_subnormal_quad_ = false;
};

}  // namespace paxos::detail

namespace boost::serialization {

// Boost passes a version_type to `save` and `serialize`, so an overload that takes exactly that is
// preferred to all usual ones. It then passes this in its place, to reach them.
struct QuoratePassedVersion {
  unsigned version = 0;
  operator unsigned() const { return version; }  // NOLINT(google-explicit-constructor)
};

}  // namespace boost::serialization
