#include "lockservice/objects/value_store.h"

#include <utility>

#include "lockservice/objects/bounded_list.h"

namespace lockservice {

const ValueStore::Stored* ValueStore::Find(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? nullptr : &found->second;
}

std::optional<std::int64_t> ValueStore::SumOf(const AddToValue& add) const {
  const Stored* value = Find(add.name);
  if (value == nullptr) return add.amount;
  std::optional<std::int64_t> sum = NumberInValue(value->bytes);
  if (!sum || __builtin_add_overflow(*sum, add.amount, &*sum)) return std::nullopt;
  return sum;
}

// [S27] The version is the command's index.
std::optional<ValueStore::Stored> ValueStore::After(paxos::SessionId writer,
                                                    const ValueWrite& write) const {
  if (const auto* put = std::get_if<PutValue>(&write))
    return Stored{put->bytes, now_.index, put->ends_with_session ? writer : paxos::SessionId{}};
  const auto* add = std::get_if<AddToValue>(&write);
  if (add == nullptr) return std::nullopt;
  const Stored* before = Find(add->name);
  return Stored{std::to_string(*SumOf(*add)), now_.index,
                before == nullptr ? paxos::SessionId{} : before->session};
}

bool ValueStore::HasRoomFor(paxos::SessionId writer, const std::vector<ValueWrite>& writes) const {
  std::size_t count = values_.size();
  std::size_t own = CountOf(writer);
  std::size_t bytes = bytes_;
  for (const ValueWrite& write : writes) {
    const std::string& name = NameOf(write);
    if (const Stored* before = Find(name)) {
      --count;
      own -= before->session == writer ? 1U : 0U;
      bytes -= name.size() + before->bytes.size();
    }
    if (const std::optional<Stored> after = After(writer, write)) {
      ++count;
      own += after->session == writer ? 1U : 0U;
      bytes += name.size() + after->bytes.size();
    }
  }
  return count <= options_.values_max && own <= options_.values_per_session_max &&
         bytes <= options_.value_bytes_max;
}

void ValueStore::Write(paxos::SessionId writer, const ValueWrite& write) {
  const std::string& name = NameOf(write);
  std::optional<Stored> after = After(writer, write);
  const bool existed = Erase(name);
  if (after) {
    events_.Append({{now_.index}, name, Change::kPut, now_.log_time, writer, after->bytes});
    Index(name, *after);
    values_.emplace(name, *std::move(after));
  } else if (existed) {
    events_.Append({{now_.index}, name, Change::kDeleted, now_.log_time, writer});
  }
}

bool ValueStore::HasRoomForNote(paxos::SessionId writer, const PutValue& put) const {
  const Stored* before = Find(put.name);
  const std::size_t count = authors_.size() + (before == nullptr ? 1U : 0U);
  const std::size_t bytes =
      before == nullptr ? note_bytes_ + put.name.size() : note_bytes_ - before->bytes.size();
  return count <= options_.values_max - options_.values_max / 2 &&
         bytes + put.bytes.size() <= options_.value_bytes_max - options_.value_bytes_max / 2 &&
         HasRoomFor(writer, {put});
}

void ValueStore::WriteNote(const Holder& holder, const PutValue& put) {
  static_assert(kNoteBytesMax <= kValueBytesMax);
  Write(holder.session, put);
  authors_[put.name] = {holder.owner, holder.token};
  note_bytes_ += put.name.size() + put.bytes.size();
}

void ValueStore::EndSession(paxos::SessionId session) {
  while (CountOf(session) > 0) Write(session, DeleteValue{*of_session_.at(session).begin()});
}

void ValueStore::Index(const std::string& name, const Stored& value) {
  bytes_ += name.size() + value.bytes.size();
  if (value.session != paxos::SessionId{}) of_session_[value.session].insert(name);
}

bool ValueStore::Erase(const std::string& name) {
  const auto erased = values_.extract(name);
  if (erased.empty()) return false;
  if (authors_.erase(name) > 0) note_bytes_ -= name.size() + erased.mapped().bytes.size();
  bytes_ -= name.size() + erased.mapped().bytes.size();
  if (const auto own = of_session_.find(erased.mapped().session); own != of_session_.end()) {
    own->second.erase(name);
    if (own->second.empty()) of_session_.erase(own);
  }
  return true;
}

// ---- reading --------------------------------------------------------------------------------

std::size_t ValueStore::CountOf(paxos::SessionId session) const {
  const auto own = of_session_.find(session);
  return own == of_session_.end() ? 0 : own->second.size();
}

Version ValueStore::VersionOf(const std::string& name) const {
  const Stored* value = Find(name);
  return value == nullptr ? Version{} : value->version;
}

std::optional<SavedNote> ValueStore::NoteOf(const std::string& name) const {
  const auto author = authors_.find(name);
  if (author == authors_.end()) return std::nullopt;
  const Stored& value = values_.at(name);
  return SavedNote{value.bytes, author->second.owner, author->second.token, value.version,
                   value.session};
}

ValueView ValueStore::Answer(const GetValue& get) const {
  const Stored* value = Find(get.name);
  if (value == nullptr) return {get.name};
  return {get.name, value->bytes, value->version, value->session};
}

ValueViews ValueStore::Answer(const ListValues& list) const {
  ValueViews views;
  BoundedList<ValueView> bounded(views.values, list.limit);
  for (auto at = FirstListed(values_, list); at != values_.end() && !views.more; ++at) {
    const auto& [name, value] = *at;
    if (!name.starts_with(list.prefix)) break;
    views.more = !bounded.Add({name, value.bytes, value.version, value.session});
  }
  return views;
}

// ---- snapshots ------------------------------------------------------------------------------

void ValueStore::Load(paxos::BinaryReader& reader) {
  reader.Read(values_);
  for (const auto& [name, value] : values_) Index(name, value);
}

const char* ValueStore::LoadAuthors(paxos::BinaryReader& reader) {
  reader.Read(authors_);
  for (const auto& [name, author] : authors_) {
    if (!values_.contains(name)) return "a saved note without its value";
    note_bytes_ += name.size() + values_.at(name).bytes.size();
  }
  return nullptr;
}

// The authors are copied although the new log begins below kRenewalsLevel. Without them, no
// RewriteHeld could write these names again.
void ValueStore::CopyDurable(const ValueStore& from) {
  for (const auto& [name, value] : from.values_) {
    if (value.session != paxos::SessionId{}) continue;
    values_.emplace_hint(values_.end(), name, value);
    Index(name, value);
    const auto author = from.authors_.find(name);
    if (author == from.authors_.end()) continue;
    authors_.insert(*author);
    note_bytes_ += name.size() + value.bytes.size();
  }
}

}  // namespace lockservice
