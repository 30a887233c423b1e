// How the state of a typed machine is saved: as a stream, by Boost.Serialization's binary archives.
// These trust their input, which is right for snapshots, since those come from peers and have
// checksums. But they misread what another kind of machine or a newer program has written. So a
// snapshot begins with a record that says what wrote it, and that is checked first. The folder
// state/ has what makes every value come back as it was.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstdint>
#include <exception>
#include <memory>
#include <streambuf>
#include <string>

#include "paxos/codec/archive.h"
#include "paxos/state_source.h"
#include "paxos/typed/described.h"
#include "paxos/typed/standard_types.h"
#include "paxos/typed/state/archives.h"
#include "paxos/typed/state/classes.h"
#include "paxos/typed/state/containers.h"
#include "paxos/typed/state/fields.h"
#include "paxos/typed/state/long_doubles.h"
#include "paxos/typed/state/orders.h"
#include "paxos/typed/state/pointers.h"
#include "paxos/typed/state/values.h"

namespace paxos::detail {

template <class Archive>
concept StateArchive = std::same_as<Archive, boost::archive::binary_oarchive> ||
    std::same_as<Archive, boost::archive::binary_iarchive>;

inline std::uint16_t BoostArchiveVersion() {
  const auto version = boost::archive::BOOST_ARCHIVE_VERSION();
  return version;
}

inline std::string FormatOf(StateForm form) {
  return "quorate typed state " + std::to_string(static_cast<int>(form));
}

struct StateWriter {
  std::string format = FormatOf(StateForm::kExact);
  std::uint32_t level = 1;  // of the machine
  std::uint16_t archive_version = BoostArchiveVersion();
  std::array<std::uint8_t, 5> abi = {std::endian::native == std::endian::little, sizeof(long),
                                     sizeof(std::size_t), sizeof(long double), sizeof(wchar_t)};
  friend PAXOS_SERIALIZE(StateWriter, format, level, archive_version, abi);
};

inline Result<StateHeading> CheckWriter(StateSource& snapshot, const StateWriter& own) {
  const auto foreign = [](const std::string& why) { return Status(ErrorCode::kForeign, why); };
  const Result<std::string> record = snapshot.ReadRecord();
  const Result<StateWriter> writer = record ? Decode<StateWriter>(*record) : record.error();
  const bool is_first_form = writer && writer->format == FormatOf(StateForm::kFirst);
  if (!writer || (writer->format != own.format && !is_first_form))
    return foreign(
        "it was not written by a typed machine in memory, or a newer release has written it");
  if (writer->level > own.level) {
    return foreign("it was written by a program of machine level " + std::to_string(writer->level) +
                   ", and this one has level " + std::to_string(own.level) +
                   ": upgrade this server");
  }
  if (writer->archive_version > own.archive_version) {
    return foreign(
        "it was written with a newer Boost.Serialization: build this server with that one too");
  }
  if (writer->abi == own.abi)
    return StateHeading{is_first_form ? StateForm::kFirst : StateForm::kExact, writer->level};
  return foreign(
      "it was written on a machine with another byte order or word size, and Boost's binary "
      "archives are not portable: run all servers on one architecture");
}

inline std::string WhyBoostRefuses(const boost::archive::archive_exception& error,
                                   const StateOutput& archive) {
  using Error = boost::archive::archive_exception;
  if (error.code == Error::pointer_conflict)
    return "serialize names a pointer before the member or container that it points into";
  const bool is_unknown =
      error.code == Error::unregistered_class || error.code == Error::unregistered_cast;
  if (!is_unknown || archive.last_pointee() == nullptr) return error.what();
  return error.what() + (". The last smart pointer was to " + NameOfType(*archive.last_pointee()));
}

inline Status Discard(std::string_view /*bytes*/) { return Status::Ok(); }

// As SaveState, but without the trial of orders.h.
template <class State>
Result<StateNotes> WriteState(const State& state, std::uint32_t level,
                              const StateOutput::Terms& terms, const FrozenState::Sink& sink) {
  const StateForm form = terms.purpose.AllowsExactForms() ? StateForm::kExact : StateForm::kFirst;
  const StateWriter writer{.format = FormatOf(form), .level = level};
  if (Status s = WriteRecord(sink, Encode(writer)); !s.ok()) return s;
  const auto refusal = [](const std::string& why) {
    return Status(ErrorCode::kInternal, why).Annotate(NameOfType(typeid(State)));
  };
  SinkBuffer buffer(sink, terms.is_for_digest ? 0 : kStatePieceBytes);
  StateOutput archive(buffer, level, terms);
  try {
    archive << state;
    if (archive.has_quad() && form == StateForm::kExact) archive << kQuadsMark;
  } catch (const StateRefused& refused) {
    return refusal(refused.what()).WithReason(refused.reason);
  } catch (const StateTooDeep& deep) {
    const std::type_info* const link = archive.last_pointee();
    return refusal(deep.what() +
                   (link == nullptr ? "" : ", after a pointer to " + NameOfType(*link)) +
                   ". Keep long chains in a container");
  } catch (const boost::archive::archive_exception& error) {
    if (buffer.Flush().ok()) return refusal(WhyBoostRefuses(error, archive));
  }
  if (const std::type_info* const target = archive.tracking().FindBitwiseTarget()) {
    return refusal("a pointer leads into a vector or an array of " + NameOfType(*target) +
                   ", which Boost copies as a whole. It would come back as a pointer to a copy, so "
                   "keep an index instead");
  }
  if (const Status& flushed = buffer.Flush(); !flushed.ok()) return flushed;
  return archive.notes();
}

// Throws StateTooDeep, and then leaves `snapshot` as it was.
template <class State>
Status LoadOnThisStack(State& state, StateHeading heading, LoadPurpose purpose,
                       ConversionWatch* watch, StateSource& snapshot) {
  constexpr const char* kAdvice =
      ". If you have changed a class of the state, raise its BOOST_CLASS_VERSION, and let its "
      "serialize read the older versions too";
  StateSource rest = snapshot;
  SourceBuffer buffer(rest);
  try {
    StateInput archive(buffer, heading, purpose, watch);
    archive >> state;
    if (HasForeignLongDouble(archive, buffer)) {
      return {ErrorCode::kForeign,
              "it has a long double of another processor's format, as x86-64 and arm64 differ in "
              "it: run all servers on one architecture, or use double"};
    }
  } catch (const StateTooDeep&) {
    throw;
  } catch (const StateRefused& refused) {
    return {ErrorCode::kForeign, refused.what()};
  } catch (const std::exception& error) {
    return {ErrorCode::kForeign,
            std::string("serialize cannot read it: ") + error.what() + kAdvice};
  }
  if (buffer.sgetc() != std::streambuf::traits_type::eof())
    return {ErrorCode::kForeign, std::string("serialize reads only a part of it") + kAdvice};
  snapshot = std::move(rest);
  return Status::Ok();
}

// Loading takes more stack than saving, and more again in another build. So a state that does not
// fit is loaded anew on a large stack. Boost leaks the objects that it was in the middle of, which
// is why a process tries the small stack in vain only once.
template <class State>
Result<std::unique_ptr<State>> LoadState(std::uint32_t level, StateSource& snapshot,
                                         LoadPurpose purpose = LoadPurpose::kRestore,
                                         ConversionWatch* watch = nullptr) {
  const Result<StateHeading> heading = CheckWriter(snapshot, {.level = level});
  if (!heading) return heading.error();
  static std::atomic<bool> needs_large_stack = false;
  std::unique_ptr<State> state;
  const auto load = [&]() -> Status {
    try {
      state = std::make_unique<State>();
      return LoadOnThisStack(*state, *heading, purpose, watch, snapshot);
    } catch (const StateTooDeep& deep) {
      needs_large_stack = true;
      return {ErrorCode::kOverloaded, deep.what()};
    }
  };
  Status loaded(ErrorCode::kOverloaded, "");
  if (!needs_large_stack) loaded = load();
  if (loaded.code() == ErrorCode::kOverloaded) loaded = RunOnLargeStack(load);
  if (!loaded.ok()) return loaded;
  return state;
}

// The state as it comes back from a snapshot of that level. kInternal: it does not.
template <class State>
Result<std::unique_ptr<State>> CopyState(const State& state, std::uint32_t level,
                                         LoadPurpose purpose) {
  const Result<std::string> bytes = ReadAll([&](const FrozenState::Sink& sink) {
    const Result<StateNotes> notes = WriteState(state, level, {}, sink);
    return notes ? Status::Ok() : notes.error();
  });
  if (!bytes) return bytes.error();
  StateSource source(*bytes);
  Result<std::unique_ptr<State>> copy = LoadState<State>(level, source, purpose);
  if (copy) return copy;
  return Status(ErrorCode::kInternal, copy.error().message()).Annotate(NameOfType(typeid(State)));
}

// The snapshot records `level`, and has the fields of that level. kInternal: the state could not
// come back as it is, and the message says why.
template <class State>
Status SaveState(const State& state, std::uint32_t level, const StateOutput::Terms& terms,
                 const FrozenState::Sink& sink) {
  const Result<StateNotes> saved = WriteState(state, level, terms, sink);
  if (!saved) return saved.error();
  if (saved->orders.empty() || terms.purpose.is_compared) return Status::Ok();
  const Result<std::unique_ptr<State>> copy = CopyState(state, level, LoadPurpose::kTrial);
  Result<StateNotes> loaded = copy ? WriteState(**copy, level, terms, Discard) : copy.error();
  if (!loaded) return loaded.error();
  for (const auto& [container, digest] : saved->orders)
    if (loaded->orders[container] != digest)
      return {ErrorCode::kInternal, WhyOrderIsLost(*container)};
  return Status::Ok();
}

}  // namespace paxos::detail

namespace boost::serialization {

// In place of Boost's default, whose error takes pages.
template <class Archive, class T>
requires paxos::detail::StateArchive<Archive> &&
    (!paxos::detail::Serializable<T>)void serialize(Archive& /*ar*/, T& /*value*/,
                                                    const unsigned int /*version*/) {
  paxos::detail::CannotBeEncoded<T>();
}

}  // namespace boost::serialization
