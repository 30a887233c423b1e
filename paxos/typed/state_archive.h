// How the state of a typed machine is saved: as a stream, by Boost.Serialization's binary archives.
// These trust their input, which is right for snapshots, since those come from peers and have
// checksums. But they misread what another kind of machine or a newer program has written. So a
// snapshot begins with a record that says what wrote it, and that is checked first.
#pragma once

#include <array>
#include <bit>
#include <boost/archive/binary_iarchive.hpp>
#include <boost/archive/binary_oarchive.hpp>
#include <cstdint>
#include <exception>
#include <streambuf>
#include <string>

#include "paxos/codec/archive.h"
#include "paxos/state_source.h"
#include "paxos/typed/described.h"
#include "paxos/typed/standard_types.h"

namespace paxos::detail {

template <class Archive>
concept StateArchive = std::same_as<Archive, boost::archive::binary_oarchive> ||
    std::same_as<Archive, boost::archive::binary_iarchive>;

inline std::uint16_t BoostArchiveVersion() {
  const auto version = boost::archive::BOOST_ARCHIVE_VERSION();
  return version;
}

struct StateWriter {
  std::string format = "quorate typed state 1";
  std::uint32_t level = 1;  // of the machine
  std::uint16_t archive_version = BoostArchiveVersion();
  std::array<std::uint8_t, 5> abi = {std::endian::native == std::endian::little, sizeof(long),
                                     sizeof(std::size_t), sizeof(long double), sizeof(wchar_t)};
  friend PAXOS_SERIALIZE(StateWriter, format, level, archive_version, abi);
};

inline Status CheckWriter(StateSource& snapshot, const StateWriter& own) {
  const Result<std::string> record = snapshot.ReadRecord();
  const Result<StateWriter> writer = record ? Decode<StateWriter>(*record) : record.error();
  if (!writer || writer->format != own.format)
    return {ErrorCode::kForeign, "it was not written by a typed machine in memory"};
  if (writer->level > own.level) {
    return {ErrorCode::kForeign, "it was written by a program of machine level " +
                                     std::to_string(writer->level) + ", and this one has level " +
                                     std::to_string(own.level) + ": upgrade this server"};
  }
  if (writer->archive_version > own.archive_version) {
    return {ErrorCode::kForeign,
            "it was written with a newer Boost.Serialization: build this server with that one too"};
  }
  if (writer->abi == own.abi) return Status::Ok();
  return {ErrorCode::kForeign,
          "it was written on a machine with another byte order or word size, and Boost's binary "
          "archives are not portable: run all servers on one architecture"};
}

inline constexpr std::size_t kStatePieceBytes = 256 * 1024;

class SinkBuffer final : public std::streambuf {
 public:
  explicit SinkBuffer(const FrozenState::Sink& sink) : sink_(sink) {}

  const Status& Flush() {
    if (status_.ok()) status_ = sink_(piece_);
    piece_.clear();
    return status_;
  }

 private:
  std::streamsize xsputn(const char* bytes, std::streamsize count) override {
    piece_.append(bytes, static_cast<std::size_t>(count));
    return piece_.size() < kStatePieceBytes || Flush().ok() ? count : 0;
  }

  const FrozenState::Sink& sink_;
  std::string piece_;
  Status status_;
};

class SourceBuffer final : public std::streambuf {
 public:
  explicit SourceBuffer(StateSource& source) : source_(source) {}

 private:
  int_type underflow() override {
    piece_ = source_.Read(kStatePieceBytes).value_or("");
    setg(piece_.data(), piece_.data(), piece_.data() + piece_.size());
    return piece_.empty() ? traits_type::eof() : traits_type::to_int_type(piece_.front());
  }

  StateSource& source_;
  std::string piece_;
};

template <class State>
Status SaveState(const State& state, std::uint32_t level, const FrozenState::Sink& sink) {
  if (Status s = WriteRecord(sink, Encode(StateWriter{.level = level})); !s.ok()) return s;
  SinkBuffer buffer(sink);
  try {
    boost::archive::binary_oarchive archive(buffer, boost::archive::no_codecvt);
    archive << state;
  } catch (const boost::archive::archive_exception& error) {
    if (buffer.Flush().ok()) return {ErrorCode::kInternal, error.what()};
  }
  return buffer.Flush();
}

template <class State>
Status LoadState(State& state, std::uint32_t level, StateSource& snapshot) {
  if (Status s = CheckWriter(snapshot, {.level = level}); !s.ok()) return s;
  constexpr const char* kAdvice =
      ". If you have changed a class of the state, raise its BOOST_CLASS_VERSION, and let its "
      "serialize read the older versions too";
  SourceBuffer buffer(snapshot);
  try {
    boost::archive::binary_iarchive archive(buffer, boost::archive::no_codecvt);
    archive >> state;
  } catch (const std::exception& error) {
    return {ErrorCode::kForeign,
            std::string("serialize cannot read it: ") + error.what() + kAdvice};
  }
  if (buffer.sgetc() == std::streambuf::traits_type::eof()) return Status::Ok();
  return {ErrorCode::kForeign, std::string("serialize reads only a part of it") + kAdvice};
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
