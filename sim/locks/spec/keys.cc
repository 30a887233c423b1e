#include "sim/locks/spec/keys.h"

#include <algorithm>
#include <array>

namespace paxos::sim {

using lockservice::KeyField;
using lockservice::KeyKind;

namespace {

std::ptrdiff_t DepthOf(const KeySpec::Key& key) {
  return key.space == lockservice::KeySpace::kFlat ? -1 : std::ranges::count(key.name, '/');
}

std::size_t WeightOfKey(const std::optional<KeySpec::Key>& key) {
  if (!key) return 0;
  return 64 + key->name.size() + key->bytes.size() + (key->tie ? key->tie->lock.size() : 0);
}

}  // namespace

std::size_t WeightOfKeys(const std::vector<KeySpec::Key>& keys) {
  std::size_t weight = 0;
  for (const KeySpec::Key& key : keys) weight += WeightOfKey(key);
  return weight;
}

std::pair<std::uint64_t, std::string> FieldOf(const KeySpec::Key& key, KeyField field) {
  if (field == KeyField::kBytes) return {0, key.bytes};
  const std::array numbers{key.writes,          key.created.value(), key.modified.value(),
                           key.version.value(), key.lease.value(),   key.token.value()};
  return {numbers.at(static_cast<std::size_t>(field)), ""};
}

// ---- reading --------------------------------------------------------------------------------

const KeySpec::Key* KeySpec::Find(KeySpace space, const std::string& name) const {
  return keys_.contains({space, name}) ? &keys_.at({space, name}) : nullptr;
}

std::vector<KeySpec::Key> KeySpec::Among(const Keys& keys, KeySpace space,
                                         const lockservice::KeySpan& span) {
  std::vector<Key> found;
  for (const auto& [place, key] : keys) {
    if (key.space != space || key.name < span.first) continue;
    const bool is_in = span.end ? (span.end->empty() || key.name < *span.end) &&
                                      DepthOf(key) == DepthOf({.space = space, .name = span.first})
                                : key.name == span.first;
    if (is_in) found.push_back(key);
  }
  return found;
}

lockservice::KeyPage KeySpec::Listed(std::vector<Key> keys, const lockservice::ListKeys& list) {
  lockservice::KeyPage page{.count = keys.size()};
  if (list.order) {
    std::ranges::stable_sort(keys, {}, [&](const Key& key) { return FieldOf(key, *list.order); });
  }
  if (list.descends) std::ranges::reverse(keys);
  const auto is_outside = [](Revision revision, const lockservice::RevisionBounds& bounds) {
    return revision < bounds.min || (bounds.max != Revision{} && revision > bounds.max);
  };
  for (Key& key : keys) {
    if (list.detail == lockservice::KeyDetail::kOnlyCount) break;
    if (is_outside(key.created, list.created) || is_outside(key.modified, list.modified)) continue;
    page.more = list.limit != 0 && page.keys.size() == list.limit;
    if (page.more) break;
    if (list.detail == lockservice::KeyDetail::kWithoutBytes) key.bytes.clear();
    page.keys.push_back(key);
  }
  return page;
}

std::optional<lockservice::KeyPage> KeySpec::Read(const lockservice::ReadKeys& read) const {
  if (read.at != Revision{} && read.at < forgotten_) return std::nullopt;
  std::vector<Key> keys = Among(keys_, read.space, read.list.span);
  if (read.lease != lockservice::LeaseId{}) {
    keys.clear();
    for (const auto& [place, key] : keys_) {
      if (key.space == read.space && key.lease == read.lease) keys.push_back(key);
    }
  } else if (read.at != Revision{} && read.space == KeySpace::kFlat) {
    const auto later = keys_before_.upper_bound(read.at);
    if (later != keys_before_.end()) keys = Among(later->second, read.space, read.list.span);
    for (Key& key : keys) {
      key.tie.reset();
      key.token = {};
    }
  }
  lockservice::KeyPage page = Listed(keys, read.list);
  for (; WeightOfKeys(page.keys) > read.weight_max; page.keys.pop_back()) page.more = true;
  return page;
}

KeySpec::Values KeySpec::values() const {
  Values values;
  for (const Key& key : Among(keys_, KeySpace::kFlat, {"", ""}))
    values[key.name] = {key.name, key.bytes, key.version, key.lease};
  return values;
}

std::optional<lockservice::SavedNote> KeySpec::NoteOf(const std::string& name) const {
  const Key* key = Find(KeySpace::kFlat, name);
  if (key == nullptr || key->kind != lockservice::KeyKind::kSavedNote) return std::nullopt;
  return lockservice::SavedNote{key->bytes, lockservice::OwnerId{key->flags}, key->token,
                                key->version, key->lease};
}

bool KeySpec::IsWithinBounds(const Keys& before, const Keys& keys, SessionId writer,
                             const Key* put) const {
  std::size_t keys_max = limits_.values_max;
  std::size_t bytes_max = limits_.value_bytes_max;
  if (now_.levels.machine >= 7) {  // U1
    const bool is_lock =
        put != nullptr && put->tie && put->kind == KeyKind::kPlain && put->bytes.size() <= 1024;
    const bool is_parent = put != nullptr && put->space == KeySpace::kTree && put->bytes.empty();
    const int of_parent = !is_parent ? 0 : put->kind == KeyKind::kContainer ? 2 : 1;
    for (int shares = is_lock ? 3 : of_parent; shares > 0; --shares) {
      keys_max += 1 + (limits_.values_max - 1) / 16;
      bytes_max += 1 + (limits_.value_bytes_max - 1) / 16;
    }
    std::size_t had = 0;
    for (const auto& [place, key] : before) had += key.name.size() + key.bytes.size();
    keys_max = std::max(keys_max, before.size());
    bytes_max = std::max(bytes_max, had);
  }
  std::size_t own = 0;
  std::size_t bytes = 0;
  std::size_t left = 0;
  std::size_t left_bytes = 0;
  for (const auto& [place, key] : keys) {
    own += key.lease == writer && writer != SessionId{} ? 1U : 0U;
    bytes += key.name.size() + key.bytes.size();
    if (key.kind != KeyKind::kSavedNote && key.kind != KeyKind::kOutlivesLease) continue;
    ++left;
    left_bytes += key.name.size() + key.bytes.size();
  }
  return keys.size() <= keys_max && own <= limits_.values_per_session_max && bytes <= bytes_max &&
         2 * left <= limits_.values_max + 1 && 2 * left_bytes <= limits_.value_bytes_max + 1;
}

// ---- revisions ------------------------------------------------------------------------------

void KeySpec::Begin() {
  latest_.clear();
  drawn_ = {};
  ReviseOlderValues();
}

void KeySpec::ReviseOlderValues() {
  if (!HasRevisions() || keys_.empty() || keys_.begin()->second.modified != Revision{}) return;
  SkipTo(last_token_.next());
  forgotten_ = last_token_;
  for (auto& [place, key] : keys_) key.created = key.modified = last_token_;
  listener_.OnKey(KeyChange::kRevised);
}

void KeySpec::SkipTo(Revision revision) {
  while (last_token_ < revision) listener_.OnRevision(++last_token_);
}

lockservice::Revision KeySpec::Draw() {
  if (!HasRevisions()) return {};
  if (drawn_ == Revision{} || drawn_ != last_token_)
    SkipTo(std::max(last_token_.next(), Revision{2}));
  drawn_ = last_token_;
  keys_before_.try_emplace(drawn_, keys_);
  return drawn_;
}

// ---- writing --------------------------------------------------------------------------------

KeySpec::KeyEvent KeySpec::Store(Key key, Revision revision, SessionId writer) {
  KeyEvent event{.revision = revision, .writer = writer};
  if (const Key* before = Find(key.space, key.name)) event.before = *before;
  key.modified = revision;
  key.version = key.first_version = now_.index;
  key.writes = 1;
  if (event.before && HasRevisions()) {
    key.created = event.before->created;
    key.first_version = event.before->first_version;
    key.writes += event.before->writes;
  }
  if (key.created == Revision{}) key.created = revision;
  if (key.space == KeySpace::kTree && !event.before) {
    const Key root{.space = key.space, .writes = 1, .created = revision, .modified = revision};
    Key& parent =
        keys_.try_emplace({key.space, key.name.substr(0, key.name.rfind('/'))}, root).first->second;
    ++parent.tree.children;
    ++parent.tree.creations;
    parent.tree.children_changed = key.tree.children_changed = revision;
  }
  event.after = keys_[{key.space, key.name}] = key;
  return event;
}

KeySpec::KeyEvent KeySpec::Drop(Key key, Revision revision, SessionId writer) {
  key = keys_.extract({key.space, key.name}).mapped();
  if (key.space == KeySpace::kTree) {
    lockservice::TreeFacts& parent =
        keys_.at({key.space, key.name.substr(0, key.name.rfind('/'))}).tree;
    --parent.children;
    parent.children_changed = revision;
    parent.child_deleted = now_.log_time;
  }
  return {revision, key, std::nullopt, writer};
}

void KeySpec::Tell(const KeyEvent& event) {
  const Key& key = event.after ? *event.after : *event.before;
  if (key.space == KeySpace::kFlat) {
    events_.Record(
        {.name = key.name,
         .change = event.after ? lockservice::Change::kPut : lockservice::Change::kDeleted,
         .session = event.writer,
         .data = event.after ? key.bytes : ""});
  }
  if (!HasRevisions()) return;
  history_.push_back(event);
  latest_.push_back(event);
  std::size_t weight = 0;
  for (const KeyEvent& each : history_)
    weight += WeightOfKey(each.before) + WeightOfKey(each.after);
  while (history_.size() > limits_.key_events_max || weight > limits_.key_event_bytes_max) {
    weight -= WeightOfKey(history_.front().before) + WeightOfKey(history_.front().after);
    forgotten_ = history_.front().revision;
    history_.pop_front();
  }
  keys_before_.erase(keys_before_.begin(), keys_before_.lower_bound(forgotten_));
}

void KeySpec::Write(const Key& key, SessionId writer) {
  const Revision revision = Draw();
  Tell(Store(key, revision, writer));
}

void KeySpec::Delete(const Key& key, SessionId writer) {
  const Revision revision = Draw();
  Tell(Drop(key, revision, writer));
}

void KeySpec::SetToken(const Key& key, lockservice::Token token) {
  keys_.at({key.space, key.name}).token = token;
}

void KeySpec::Publish(const Keys& before, const std::vector<KeyEvent>& events, Revision revision) {
  Keys between = before;
  if (const KeyEvent& first = events.front(); first.revision != revision) {
    keys_before_[first.revision] = before;
    between[{first.after->space, first.after->name}] = *first.after;
  }
  keys_before_[revision] = between;
  for (const KeyEvent& event : events) Tell(event);
}

// ---- ends -----------------------------------------------------------------------------------

void KeySpec::End(const Key& key) {
  if (key.kind != KeyKind::kOutlivesLease) return Delete(key, key.lease);
  Key left = key;
  left.lease = {};
  left.tie.reset();
  Write(left, key.lease);
  listener_.OnKey(KeyChange::kOutlivesLease);
}

std::vector<KeySpec::Key> KeySpec::KeysOf(SessionId session) const {
  std::vector<Key> own;
  for (const auto& [place, key] : keys_) {
    if (key.lease == session) own.push_back(key);
  }
  std::ranges::stable_sort(own, {}, DepthOf);
  return own;
}

std::optional<LogTime> KeySpec::DueOf(const Key& key) const {
  if (key.kind != KeyKind::kContainer || key.tree.creations == 0 || key.tree.children > 0)
    return std::nullopt;
  return key.tree.child_deleted + limits_.container_delay;
}

void KeySpec::SweepContainers() {
  for (std::size_t swept = 0; swept < limits_.serves_per_command_max; ++swept) {
    std::map<std::pair<LogTime, std::string>, Key> due;
    for (const auto& [place, key] : keys_) {
      const std::optional<LogTime> time = DueOf(key);
      if (time && *time <= now_.log_time) due[{*time, key.name}] = key;
    }
    if (due.empty()) return;
    Delete(due.begin()->second, {});
    listener_.OnKey(KeyChange::kContainerSwept);
  }
}

}  // namespace paxos::sim
