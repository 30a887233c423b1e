#include "lockservice/objects/value_store.h"

#include <utility>

#include "lockservice/objects/bounded_list.h"
#include "lockservice/objects/leases/script_commit.h"

namespace lockservice {
namespace {

ValueView ViewOf(const KeyRecord& key) { return {key.name, key.bytes, key.version, key.lease}; }

}  // namespace

std::optional<std::int64_t> ValueStore::SumOf(const AddToValue& add) const {
  const KeyRecord* value = Find(add.name);
  if (value == nullptr) return add.amount;
  std::optional<std::int64_t> sum = NumberInValue(value->bytes);
  if (!sum || __builtin_add_overflow(*sum, add.amount, &*sum)) return std::nullopt;
  return sum;
}

std::optional<KeyRecord> ValueStore::After(paxos::SessionId writer, const ValueWrite& write) const {
  if (std::holds_alternative<DeleteValue>(write)) return std::nullopt;
  const KeyRecord* before = Find(NameOf(write));
  KeyRecord after{.name = NameOf(write)};
  if (const auto* put = std::get_if<PutValue>(&write)) {
    after.bytes = put->bytes;
    if (put->ends_with_session) after.lease = writer;
  } else {
    after.bytes = std::to_string(SumOf(std::get<AddToValue>(write)).value_or(0));
    if (before != nullptr) after.lease = before->lease;
  }
  if (detail::StaysCounter(before, after.bytes, keys_.now().levels)) after.kind = before->kind;
  return after;
}

bool ValueStore::HasRoomFor(paxos::SessionId writer, const std::vector<ValueWrite>& writes) const {
  auto [count, bytes] = keys_.all();
  std::size_t own = CountOf(writer);
  for (const ValueWrite& write : writes) {
    const std::string& name = NameOf(write);
    if (const KeyRecord* before = Find(name)) {
      --count;
      own -= before->lease == writer ? 1U : 0U;
      bytes -= name.size() + before->bytes.size();
    }
    if (const std::optional<KeyRecord> after = After(writer, write)) {
      ++count;
      own += after->lease == writer ? 1U : 0U;
      bytes += name.size() + after->bytes.size();
    }
  }
  return own <= keys_.options().values_per_session_max &&
         keys_.Fits(keys_.all(), {count, bytes}, {});
}

void ValueStore::Write(paxos::SessionId writer, const ValueWrite& write) {
  if (std::optional<KeyRecord> after = After(writer, write)) {
    keys_.Put(*std::move(after), keys_.DrawRevision(), writer);
  } else if (const KeyRecord* before = Find(NameOf(write))) {
    keys_.Erase(*before, keys_.DrawRevision(), writer);
  }
}

bool ValueStore::HasRoomForNote(paxos::SessionId writer, const PutValue& put) const {
  const KeyRecord* before = Find(put.name);
  const auto [count, bytes] = keys_.left_behind();
  const std::size_t others =
      before == nullptr ? bytes + put.name.size() : bytes - before->bytes.size();
  return keys_.FitsHalf({count + (before == nullptr ? 1U : 0U), others + put.bytes.size()}) &&
         HasRoomFor(writer, {put});
}

void ValueStore::WriteNote(const Holder& holder, const PutValue& put) {
  static_assert(kNoteBytesMax <= kValueBytesMax);
  keys_.Put({.kind = KeyKind::kSavedNote,
             .name = put.name,
             .bytes = put.bytes,
             .flags = holder.owner.value(),
             .lease = put.ends_with_session ? holder.session : paxos::SessionId{},
             .token = holder.token},
            keys_.DrawRevision(), holder.session);
}

void ValueStore::EndSession(paxos::SessionId session) {
  for (const KeyRecord* key : keys_.OfLease(session))
    keys_.Erase(*key, keys_.DrawRevision(), session);
}

// Saved notes stay what they are, although the new log may begin below kRenewalsLevel. Otherwise no
// RewriteHeld could write these names again.
void ValueStore::CopyDurable(const ValueStore& from) {
  for (const auto& [place, each] : from.keys_.records()) {
    const bool stays = each->lease == paxos::SessionId{} || each->kind == KeyKind::kOutlivesLease;
    if (!stays || each->kind == KeyKind::kPlaceholder) continue;
    KeyRecord key = *each;
    key.lease = {};
    key.tie.reset();
    keys_.Copy(std::move(key));
  }
}

// ---- reading --------------------------------------------------------------------------------

Version ValueStore::VersionOf(const std::string& name) const {
  const KeyRecord* value = Find(name);
  return value == nullptr ? Version{} : value->version;
}

bool ValueStore::IsTiedToALock(const std::string& name) const {
  const KeyRecord* value = Find(name);
  return value != nullptr && value->tie;
}

std::optional<SavedNote> ValueStore::NoteOf(const std::string& name) const {
  const KeyRecord* note = Find(name);
  if (note == nullptr || note->kind != KeyKind::kSavedNote) return std::nullopt;
  return SavedNote{note->bytes, OwnerId{note->flags}, note->token, note->version, note->lease};
}

ValueView ValueStore::Answer(const GetValue& get) const {
  const KeyRecord* value = Find(get.name);
  return value == nullptr ? ValueView{get.name} : ViewOf(*value);
}

ValueViews ValueStore::Answer(const ListValues& list) const {
  ValueViews views;
  BoundedList<ValueView> bounded(views.values, list.limit);
  keys_.ForFlatFrom(std::max(list.prefix, list.after), [&](const KeyRecord& key) {
    if (!key.name.starts_with(list.prefix)) return false;
    views.more = key.name != list.after && !bounded.Add(ViewOf(key));
    return !views.more;
  });
  return views;
}

}  // namespace lockservice
