#include "lockservice/doors/redis/scripts/symfony.h"

#include "lockservice/doors/redis/scripts/holding.h"

namespace lockservice::doors::redis::symfony {
namespace {

// As Redis words the booleans of Lua.
void AnswerWith(Client& client, bool yes) { yes ? client.Out().Integer(1) : client.Out().Nil(); }

// The same token promotes its S to X, and demotes its X to S.
void SaveIn(Mode mode, paxos::CommandIndex as_of, Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  const auto ttl = ParseTtl(call.Argument(3), kMillisecond);
  if (!name || !client.Has(ttl)) return;
  Enter(
      client,
      {{*name, mode}, {}, {std::string(call.Argument(2))}, *ttl, Reentry::kReplaces, false, as_of},
      [&client](const Entered& entered) { AnswerWith(client, entered.token.has_value()); });
}

}  // namespace

void Save(Client& client, const ScriptCall& call) { SaveIn(Mode::kExclusive, {}, client, call); }

void SaveRead(Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  if (!name) return;
  client.steps.ReadOrFail(DescribeLease{*name}, [&client, call](const ReadResult& read) {
    SaveIn(Mode::kShared, AsOf(client, read), client, call);
  });
}

void PutOffExpiration(Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  const auto ttl = ParseTtl(call.Argument(3), kMillisecond);
  if (!name || !client.Has(ttl)) return;
  Retime(client, *name, std::string(call.Argument(2)), *ttl,
         [&client](const bool& yes) { AnswerWith(client, yes); });
}

void Exists(Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  if (!name) return;
  FindHolder(client, *name, std::string(call.Argument(2)),
             [&client](const std::optional<NamedHolder>& holder, const ReadResult& /*read*/) {
               AnswerWith(client, holder.has_value());
             });
}

void Delete(Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  if (!name) return;
  FindHolder(client, *name, std::string(call.Argument(1)),
             [&client, name](const std::optional<NamedHolder>& holder, const ReadResult& /*read*/) {
               if (!holder) return AnswerWith(client, false);
               const Proof proof{.token = holder->holds.front().token, .lease = holder->lease};
               client.steps.Act(FreeHeld{{*name}, proof}, [&client](const OperationReply& reply) {
                 AnswerWith(client, IsDone(reply) && std::get<Leased>(reply).count > 0);
               });
             });
}

}  // namespace lockservice::doors::redis::symfony
