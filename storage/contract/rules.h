// The rules of paxos/storage.h, as a failed test of the contract suite names them.
#pragma once

namespace paxos::storage::rule {

inline constexpr const char* kReports =
    "Rule of StorageEvents: every batch is reported, on the node's thread, and never from inside a "
    "call to the storage. Hand each report to `post`.";
inline constexpr const char* kEnded =
    "Rule of StorageEvents: a storage that was destroyed reports nothing. Let the functions that "
    "it posts hold a weak pointer to it.";
inline constexpr const char* kDurable =
    "Rule of Storage: what is durable survives a loss of power. This takes fsync or better, also "
    "for directories.";
inline constexpr const char* kAtomic =
    "Rule of Storage: a batch is atomic, and batches become durable in the order of their seq, "
    "without gaps.";
inline constexpr const char* kFailure =
    "Rule of Storage: the first failure is final. Call OnWriteFailed once, do not try again, and "
    "report nothing after it [D2].";
inline constexpr const char* kAdopt =
    "Rule of Storage::Adopt: the first genesis is durable before the call returns, and any other "
    "is kForeign [M1]. Override it: the default takes any.";
inline constexpr const char* kRecover =
    "Rule of Storage::Recover: it gives what all stored batches add up to, and the seq of the last "
    "one. See DurableState in paxos/core/record.h.";
inline constexpr const char* kPromise =
    "Rule of Storage::Recover: an AcceptedRecord raises `promised` to its ballot too [A2].";
inline constexpr const char* kReplace =
    "Rule of Storage::Write: an AcceptedRecord or a LearnedRecord replaces what its slot held.";
inline constexpr const char* kLogBytes =
    "Rule of Storage::Recover: `log_bytes` is the sum of EncodedSizeBound over all stored entries.";
inline constexpr const char* kReadChosen =
    "Rule of Storage::ReadChosen: it gives slots from `first` on, at least one, and stops at "
    "`last`, at the chosen prefix and at `bytes_max`. It fails if `first` is not chosen.";
inline constexpr const char* kReadLease =
    "Rule of Storage::StoreReadLease: the duration is durable before the call returns, whether it "
    "is longer or shorter than before, and Recover gives it as `read_lease` [L1].";
inline constexpr const char* kSaveSnapshot =
    "Rule of Storage::SaveSnapshot: after OnSnapshotSaved, ReadSnapshot gives any part of the "
    "state.";
inline constexpr const char* kReceiveSnapshot =
    "Rule of Storage::ReceiveSnapshot: each part is answered with the number of bytes that are "
    "there, and the last one with OnSnapshotSaved, or with OnSnapshotLost if the checksum is "
    "wrong.";
inline constexpr const char* kNameSnapshot =
    "Rule of Storage::NameSnapshot: it is a batch. Only from then on Recover gives the snapshot, "
    "with all of its SnapshotInfo, and the log up to `forgotten` is gone [F1].";

}  // namespace paxos::storage::rule
