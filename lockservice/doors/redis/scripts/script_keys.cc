#include "lockservice/doors/redis/scripts/script_keys.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "lockservice/doors/redis/scripts/lua.h"
#include "lockservice/doors/redis/scripts/redisson.h"

namespace lockservice::doors::redis {
namespace {

using Form = Rehearsal::Form;

constexpr std::size_t kIdBytesMin = 8;

bool IsAsInRedis(const LockRequest& request, const LockOutcome& outcome) {
  const auto would_change = [&](const LeaseView& view) {
    const bool compares = request.evidence == Evidence::kValue && request.verb != Verb::kReplace &&
                          !request.is_plain_set();
    return !view.is_free && (!compares || (view.holder && view.holder->note == request.value));
  };
  return outcome.is_done ||
         std::cmp_equal(std::ranges::count_if(outcome.views, would_change), outcome.freed);
}

// As "ann" in "ann:2" or in "17|ann|9:30".
bool IsFieldOf(std::string_view text, std::string_view word) {
  constexpr std::size_t kSearchedBytesMax = 1024;
  const auto is_border = [text](std::size_t place) {
    return place >= text.size() || std::isalnum(static_cast<unsigned char>(text[place])) == 0;
  };
  const std::string_view searched = text.substr(0, word.empty() ? 0 : kSearchedBytesMax);
  for (std::size_t at = searched.find(word); at < searched.size();
       at = searched.find(word, at + word.size())) {
    if (is_border(at - 1) && is_border(at + word.size())) return true;
  }
  return false;
}

// Times, counts and the lock's own name are the same for all who contend for it.
bool NamesOwnerIn(std::string_view value, std::string_view word, std::string_view lock) {
  const auto is_letter = [](unsigned char sign) { return std::isalpha(sign) != 0; };
  return IsFieldOf(value, word) && !IsFieldOf(lock, word) &&
         (!IntegerOf(word) || (value.starts_with(word) && std::ranges::none_of(value, is_letter)));
}

paxos::Status CannotChange() {
  return Wrong(
      "the script would change a lock that is broken, shared or another user's, or take over one "
      "that a client of another door waits for");
}

paxos::Status HasOtherValue() {
  return Wrong(
      "the script writes a key that has a value of another door. If that is its counter, delete "
      "the key here, and run a script that only calls INCRBY on it");
}

}  // namespace

paxos::Status StoresData(const std::string& what) {
  return Wrong("the script " + what + ", but Quorate keeps only locks");
}

std::int64_t TimeAsInRedis(paxos::Duration to_deadline, std::chrono::milliseconds unit) {
  const paxos::Duration padded = paxos::ClockDrift{}.Lengthen(unit);
  return (std::max(to_deadline, paxos::Duration{}) + padded / 2) / padded;
}

// ---- what the script knows ------------------------------------------------------------------

paxos::Status ScriptKeys::Admit(const std::string& name, Right right) {
  const bool is_used = !used_.insert(name).second;
  if (used_.size() > kClaimsMax) return Wrong("a script uses at most 64 keys");
  if (!look_at_(name)) return Wrong("the script may not read one of its keys");
  // In Redis the key would be free.
  if (const LeaseView& view = LockOf(name).view;
      freed_.contains(name) && !view.is_free && !view.holder)
    return Wrong("the script uses a key after deleting it, but a waiter gets that lock");
  if (!LockOf(name).view.is_free && !is_used) found_.insert(name);
  has_lock_ = has_lock_ || (LockOf(name).form != Form::kCompanion && !LockOf(name).view.is_free &&
                            !set_.contains(name));
  if (right == Right::kRead) return paxos::Status::Ok();
  if (IsBesideItsLock(name) || HasFoundTicket(name)) rehearsal_.NoteCompared(name);
  return client_.gateway().Permit(client_.steps.caller(), right, name);
}

void ScriptKeys::NoteRead(const std::string& name) {
  const std::optional<Holder>& holder = LockOf(name).view.holder;
  if (!holder) return;
  const std::string& value = holder->note;
  const auto names_it = [&](std::string_view word) {
    return word == value || NamesOwnerIn(value, word, name) ||
           (word.size() >= kIdBytesMin && (value.starts_with(word) || value.ends_with(word)));
  };
  std::optional<std::string_view> longest;
  for (const std::string_view word : call_.argv) {
    if ((!longest || word.size() > longest->size()) && names_it(word)) longest = word;
  }
  if (longest) return NoteHolder(name, *longest);
  if (std::ranges::count(call_.keys, value) > 0) NoteHolder(name, value);
}

void ScriptKeys::NoteHolder(const std::string& name, std::string_view word) {
  rehearsal_.NoteCompared(name);
  proofs_.emplace(name, word);
  if (LockOf(name).form == Form::kCompanion && IntegerOf(word))
    return;  // rivals compare epochs too
  const std::optional<LeaseFacts>& lease = LockOf(name).view.lease;
  if (!lease || lease->renewed == paxos::CommandIndex{}) return;
  own_commands_.insert(
      {FirstOfItsCommand(lease->id, client_.grants.first_token()).value(), lease->renewed.value()});
}

// Keys that one command has taken or extended have one holder.
bool ScriptKeys::IsBesideItsLock(const std::string& name) const {
  const std::optional<LeaseFacts>& lease = LockOf(name).view.lease;
  return lease && !proofs_.contains(name) &&
         (own_commands_.contains(
              FirstOfItsCommand(lease->id, client_.grants.first_token()).value()) ||
          own_commands_.contains(lease->renewed.value()));
}

// Some holders show themselves by a key that is named after the lock's value.
bool ScriptKeys::HasFoundTicket(const std::string& name) const {
  const std::optional<Holder>& holder = LockOf(name).view.holder;
  if (!holder || holder->note.size() < kIdBytesMin || IsFieldOf(name, holder->note)) return false;
  return std::ranges::any_of(
      found_, [&holder](const std::string& other) { return IsFieldOf(other, holder->note); });
}

// It has taken the lock when that was free, or has named its holder.
bool ScriptKeys::Holds(const std::string& name) const {
  const Rehearsal::Lock& lock = LockOf(name);
  return lock.form != Form::kCompanion && lock.view.holder &&
         (proofs_.contains(name) ||
          (lock.view.holder->token == Token{} && !taken_over_.contains(name)));
}

bool ScriptKeys::HoldsAny() const {
  return std::ranges::any_of(used_, std::bind_front(&ScriptKeys::Holds, this));
}

// It would count anew if it ended with its client's session, or by a break.
bool ScriptKeys::IsCounter(const std::string& name) const {
  const Rehearsal::Lock& lock = LockOf(name);
  const auto end_of = [this](const std::string& each) {
    return LockOf(each).view.lease.value_or(LeaseFacts{}).deadline.value_or(paxos::LogTime::max());
  };
  const auto number = lock.view.holder ? IntegerOf(lock.view.holder->note) : std::nullopt;
  return lock.form == Form::kPlain && number &&
         (number <= 1 || std::ranges::count(call_.argv, lock.view.holder->note) == 0) &&
         std::ranges::any_of(used_, [&](const std::string& other) {
           return Holds(other) && end_of(other) < end_of(name);
         });
}

std::chrono::milliseconds ScriptKeys::TtlLeft(const std::string& name) const {
  const std::optional<LeaseFacts>& lease = LockOf(name).view.lease;
  if (!lease || !lease->deadline) return kEndless;
  const std::int64_t left = TimeAsInRedis(*lease->deadline - rehearsal_.now(), kMillisecond);
  return std::max<std::int64_t>(left, 1) * kMillisecond;
}

const KeyRecord* ScriptKeys::StoredValueOf(const std::string& name) const {
  const KeyRecord* key = client_.gateway().feed().store.Find(KeySpace::kFlat, name);
  return key != nullptr && !lockservice::detail::IsCompanion(*key) ? key : nullptr;
}

// ---- writing --------------------------------------------------------------------------------

paxos::Result<LockOutcome> ScriptKeys::Play(const LockRequest& request) {
  std::optional<LockOutcome> outcome = rehearsal_.Play(request, kLuaBlockBytesMax);
  if (!outcome) return Wrong("the values of these keys are too large for a script");
  if (!outcome->failure.ok()) return outcome->failure;
  if (request.verb != Verb::kLook && !request.takes() && !IsAsInRedis(request, *outcome))
    return CannotChange();
  for (const std::string& name : request.names) {
    seen_.insert(name);
    if (request.takes() && outcome->is_done) written_.insert(name);
    if (!request.frees() || LockOf(name).view.holder) continue;
    freed_.insert(name);
    set_.erase(name);
  }
  return *std::move(outcome);
}

paxos::Status ScriptKeys::Do(LockRequest request, const std::string& name) {
  request.names = {name};
  const paxos::Result<LockOutcome> outcome = Play(request);
  if (!outcome.has_value()) return outcome.error();
  return outcome->is_done ? paxos::Status::Ok() : CannotChange();
}

paxos::Status ScriptKeys::Delete(const std::string& name) {
  return Do({Verb::kFree, Wording::kFreedCount, Evidence::kConnection}, name);
}

paxos::Status ScriptKeys::Set(const std::string& name, const std::string& value, Ttl ttl) {
  if (!LockOf(name).view.is_free) return Overwrite(name, value, ttl);
  // As a lock, the answer of an unlock would fail that unlock if the commit outlasts its TTL.
  if (!seen_.contains(name) || KeyOfName(name).starts_with(redisson::kAnswerPrefix))
    return Create(name, value, ttl);
  set_.insert(name);
  return Do({.verb = Verb::kTry, .value = value, .ttl = ttl.value_or(kEndless)}, name);
}

// The script has found the key free, and would overwrite a value that it has never seen.
paxos::Status ScriptKeys::Create(const std::string& name, const std::string& value, Ttl ttl) {
  if (StoredValueOf(name) != nullptr) return HasOtherValue();
  has_created_ = true;
  rehearsal_.Put({name, value, ttl});
  return paxos::Status::Ok();
}

paxos::Status ScriptKeys::Overwrite(const std::string& name, const std::string& value, Ttl ttl) {
  const Rehearsal::Lock& lock = LockOf(name);
  if (lock.form == Form::kCompanion) {
    rehearsal_.Put({name, value, ttl});
    return paxos::Status::Ok();
  }
  if (!lock.view.holder || lock.form == Form::kOtherHash || !rehearsal_.CanRewrite(name))
    return CannotChange();
  written_.insert(name);
  // A lock without a TTL has its end in its value, which a successor reads and then compares.
  const std::string owner = proofs_.contains(name) ? proofs_.at(name) : "";
  const bool seems_own =
      IsFieldOf(value, owner) || IsBesideItsLock(name) ||
      (proofs_.contains(name) && owner == lock.view.holder->note && TtlLeft(name) != kEndless);
  if (lock.form == Form::kPlain && (seems_own || lock.view.holder->token == Token{})) {
    rehearsal_.Rewrite({name, value});
    return ttl ? Do({.verb = Verb::kKeep, .value = value, .ttl = *ttl}, name) : paxos::Status::Ok();
  }
  taken_over_.insert(name);
  const LockRequest take_over{.verb = Verb::kReplace,
                              .value = value,
                              .ttl = ttl.value_or(TtlLeft(name)),
                              .replaces_any = true};
  // A key that each holder of a lock reads and rewrites must not keep the next holder out, although
  // it is disputed whenever it has expired. The script may take that lock later.
  if (seen_.contains(name) && HoldsAny()) rehearsal_.NoteCompared(name);
  paxos::Status done = Do(take_over, name);
  if (done.ok() || !seen_.contains(name)) return done;
  refused_without_lock_.emplace(name, done);
  rehearsal_.NoteCompared(name);
  return Do(take_over, name);
}

paxos::Result<std::int64_t> ScriptKeys::Add(const std::string& name, std::int64_t amount) {
  const LeaseView& view = LockOf(name).view;
  const KeyRecord* stored = view.is_free && !seen_.contains(name) ? StoredValueOf(name) : nullptr;
  if (stored != nullptr && lockservice::detail::MayBecomeCompanion(*stored))
    rehearsal_.Put({name, stored->bytes});
  std::optional<std::int64_t> sum = view.holder ? IntegerOf(view.holder->note) : 0;
  // [S24] The first token is a time in microseconds, so this floor gains 10,000 a second. It has 14
  // digits, which Lua still writes exactly.
  if (sum && amount > 0 && name.ends_with(":fencing_token"))
    sum = std::max(*sum, static_cast<std::int64_t>(client_.gateway().feed().first.value() / 100));
  if (!sum || __builtin_add_overflow(*sum, amount, &*sum))
    return Wrong("value is not an integer or out of range");
  const std::string value = std::to_string(*sum);
  if (!view.is_free) seen_.insert(name);
  const paxos::Status written = view.is_free ? Create(name, value, {}) : Overwrite(name, value, {});
  if (!written.ok()) return written;
  return *sum;
}

paxos::Status ScriptKeys::SetEntries(const std::string& name, const std::string& holder,
                                     std::int64_t entries) {
  const Rehearsal::Lock& lock = LockOf(name);
  const auto is_in_field = [&holder](std::string_view word) {
    return word == holder || (word.size() >= kIdBytesMin && holder.find(word) != std::string::npos);
  };
  const bool takes =
      lock.view.is_free && seen_.contains(name) && entries == 1 &&
      holder.size() <= kHolderNoteBytesMax &&
      (std::ranges::any_of(call_.argv, is_in_field) || std::ranges::count(call_.keys, holder) > 0);
  const bool holds =
      lock.form == Form::kHash && lock.view.holder && lock.view.holder->note == holder;
  if ((!takes && !holds) || entries < 0 || entries > kReentryMax)
    return StoresData(
        "writes a hash other than Redisson's, whose one field counts the entries of its holder");
  if (takes) {
    if (paxos::Status taken = Set(name, holder, {}); !taken.ok()) return taken;
  }
  // The holder of a broken lock may still release it.
  if (entries > 0 && !rehearsal_.CanRewrite(name)) return CannotChange();
  NoteHolder(name, holder);
  rehearsal_.Rewrite({name, holder, static_cast<std::uint32_t>(entries)});
  return paxos::Status::Ok();
}

paxos::Status ScriptKeys::End() {
  for (const auto& [name, refusal] : refused_without_lock_) {
    if (!HoldsAny()) return refusal;
    rehearsal_.Excuse(name);
  }
  for (const std::string& name : written_) {
    const Rehearsal::Lock lock = LockOf(name);
    if (IsCounter(name) && StoredValueOf(name) != nullptr) return HasOtherValue();
    if (IsCounter(name)) rehearsal_.NoteCounter(name);
    if (!lock.view.holder || !set_.contains(name) || TtlLeft(name) != kEndless) continue;
    if (lock.form == Form::kHash) return StoresData("writes a hash without a TTL");
    rehearsal_.NoteCompared(name);
    paxos::Status stored = Delete(name);
    if (stored.ok()) stored = Create(name, lock.view.holder->note, kEndless);
    if (!stored.ok()) return stored;
  }
  for (const std::string& name : seen_) {
    const Rehearsal::Lock& lock = LockOf(name);
    if (lock.form == Form::kHash && lock.view.holder && lock.view.holder->count == 0)
      return StoresData("leaves a hash whose holder has no entry");
    has_lock_ = has_lock_ || (lock.form != Form::kCompanion && !lock.view.is_free);
  }
  if (has_lock_ || !has_created_) return paxos::Status::Ok();
  return StoresData(
      "uses no lock, and makes a key by INCR, without looking whether it is free, or without NX "
      "and without a TTL");
}

}  // namespace lockservice::doors::redis
