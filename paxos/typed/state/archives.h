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
#include <stdexcept>
#include <streambuf>
#include <string>
#include <typeinfo>
#include <utility>
#include <vector>

#include "paxos/snapshots/save_purpose.h"
#include "paxos/stack.h"
#include "paxos/state_source.h"

namespace paxos::detail {

using boost::archive::binary_iarchive;
using boost::archive::binary_oarchive;

inline std::string NameOfType(const std::type_info& type) {
  return boost::core::demangle(type.name());
}

// Ends a save, and says what could not come back, or cannot be compared.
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
  explicit SinkBuffer(const FrozenState::Sink& sink) : sink_(sink) {}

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
  bool FlushIfFull() { return used_ < kStatePieceBytes || Flush().ok(); }

 private:
  std::streamsize xsputn(const char* bytes, std::streamsize count) override {
    if (stack_.IsNearTheEnd()) StateTooDeep::Throw(stack_);
    const auto size = static_cast<std::size_t>(count);
    std::copy_n(bytes, size, Extend(size));
    return FlushIfFull() ? count : 0;
  }

  const FrozenState::Sink& sink_;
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

class StateOutput final : public binary_oarchive {
 public:
  // `vouches`: the program says that equal states have equal bytes, whatever their containers.
  struct Terms {
    SavePurpose purpose{};
    bool vouches = false;
  };
  StateOutput(SinkBuffer& buffer, const Terms& terms)
      : binary_oarchive(buffer, boost::archive::no_codecvt), buffer_(buffer), terms_(terms) {}

  // Null for an archive of the program's own.
  static StateOutput* Of(binary_oarchive& archive) {
    return typeid(archive) == typeid(StateOutput) ? static_cast<StateOutput*>(&archive) : nullptr;
  }

  [[nodiscard]] SinkBuffer& buffer() const { return buffer_; }
  [[nodiscard]] const SavePurpose& purpose() const { return terms_.purpose; }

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
  void OnOwner(const std::type_info& pointee) {
    last_pointee_ = &pointee;
    is_owner_next_ = true;
  }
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
    is_owner_next_ = is_owner_next_ && is_in_pointer_;
    *this << id;
  }
  void vsave(const boost::archive::class_id_reference_type id) override {
    is_in_pointer_ = true;
    *this << id;
  }
  void vsave(const boost::archive::object_id_type id) override {
    is_on_heap_.push_back(std::exchange(is_in_pointer_, false));
    is_owner_next_ = false;
    *this << id;
  }
  void vsave(const boost::archive::object_reference_type id) override {
    is_in_pointer_ = false;
    if (std::exchange(is_owner_next_, false) && !is_on_heap_.at(static_cast<std::uint32_t>(id))) {
      throw StateRefused("a smart pointer to " + NameOfType(*last_pointee_) +
                         " points into another object, and would own that part once it is loaded");
    }
    *this << id;
  }
  void vsave(const boost::archive::version_type version) override { *this << version; }
  void vsave(const boost::archive::class_id_optional_type id) override { *this << id; }
  void vsave(const boost::archive::class_name_type& name) override { *this << name; }
  void vsave(const boost::archive::tracking_type tracking) override { *this << tracking; }

  SinkBuffer& buffer_;
  const Terms terms_;
  bool has_quad_ = false;
  bool is_in_pointer_ = false;
  bool is_owner_next_ = false;
  const std::type_info* last_pointee_ = nullptr;
  std::vector<bool> is_on_heap_;  // by object id: a pointer has saved it, so a load allocates it
  std::vector<const std::type_info*> derived_;
};

// In form 2, an enum may be wider than an int (values.h).
enum class StateForm : std::uint8_t { kFirst = 1, kExact = 2 };

class StateInput final : public binary_iarchive {
 public:
  StateInput(std::streambuf& buffer, StateForm form)
      : binary_iarchive(buffer, boost::archive::no_codecvt), form_(form) {}

  // Null for an archive of the program's own.
  static StateInput* Of(binary_iarchive& archive) {
    return typeid(archive) == typeid(StateInput) ? static_cast<StateInput*>(&archive) : nullptr;
  }

  [[nodiscard]] StateForm form() const { return form_; }

  void OnSubnormalQuad() { has_subnormal_quad_ = true; }  // see long_doubles.h
  [[nodiscard]] bool has_subnormal_quad() const { return has_subnormal_quad_; }

 private:
  const StateForm form_;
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
