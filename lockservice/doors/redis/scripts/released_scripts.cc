// The scripts of lock libraries: the SHA-1 of each text, that of its normal form, and what it does.
// The script `script_rows` prints the rows for a new release.
#include <array>

#include "lockservice/doors/redis/client.h"
#include "lockservice/doors/redis/scripts/redisson.h"
#include "lockservice/doors/redis/scripts/semaphores.h"
#include "lockservice/doors/redis/scripts/symfony.h"

namespace lockservice::doors::redis {
namespace {

void AnswerNil(Client& client, const ScriptCall& /*call*/) { client.Out().Nil(); }
void AnswerOne(Client& client, const ScriptCall& /*call*/) { client.Out().Integer(1); }

// clang-format off
constexpr auto kReleasedScripts = std::to_array<ReleasedScript>({
    // redis-py 3.5 to 8.1, and valkey-py 6.2: release, extend, reacquire
    {"c3f8721cbb97f72bc19e972846bd7aaf91901658", "d83d374f9cdd19bdf3beb93447fdb9c4d12dd328",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    {"a4e8783852e6b949f9ef3a97212805108459a890", "b90d7dc401b6e7b68e719827657fd6064027caa0",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtlReplaces}},
    {"1cac51482acf5858da00f6d685d68f886cd6b6b2", "28f066dd268fd23af4a66424b66175fb9bf75cb1",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtl}},
    // redis-py 8.2: extend, reacquire
    {"f335028e570b0f7f958d558097d9857b8dd9b09b", "c163d143a57cee135a38286904fbb331b3abd4d8",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtlReplaces, KeyCount::kOne,
      ZeroTtl::kChangesNothing}},
    {"86adac77e1e4eac7090cbbe12386ad98a2b4124c", "40fce7e335377ee59d3184b215744968c6f9cf15",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtl, KeyCount::kOne, ZeroTtl::kChangesNothing}},
    // Pottery 3.0: locked, extend, release
    {"f5f7bd3a3aa4a63c507c1155c5ea1219b350d992", "e6c663d0800f0203b259943dcab1b3bb409d54a7",
     {Verb::kLook, Wording::kLeastLeftOrZero, Argv::kValue}},
    {"ba015a80261b616e7a62d35df0b8e3edbe6c9414", "8eb268dc02854f93658c8c5996f4f84e45440bd0",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtl}},
    {"a4aada0b36710970eedaaaeec4a6b7d8c78c4f80", "8e6d12a9c56bc37d28a5ce3e62047dead63a3827",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    // Sherlock 0.4: acquire, renew, release
    {"7bcdefae3714859f68f1f2377bddae74a1af9391", "4dca5da46e1260b98b65c1ce646e1392fa8f1e04",
     {Verb::kTry, Wording::kOneOrZero, Argv::kValueSeconds, KeyCount::kOne, ZeroTtl::kIsEndless}},
    {"8a7fdef25bdef981900f982f5773edaf35000372", "f34a74d6d6ece567bce2ca03fb66091f0c00f55a",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueSeconds}},
    {"bfb9f817b2e860fe4fc58656b2bf657d3fdc2be1", "743eeb23a5930a7f644e7a6be89b9e8a4c3657bb",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    // Sherlock 0.5: renew, release. Its acquire with `fencing` keeps a counter, so it runs as Lua
    {"8cd4ac361aba62225f762ca2e72e7ca5d29ab5e5", "24e7d71afc2e8f67c2b248b208effc62919ba213",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtl, KeyCount::kOne, ZeroTtl::kIsEndless}},
    {"4b8ef65930aaadb0e5c2b66b00c6e1f691ae4bdc", "fb107c36cda1dc4061f72aeb86ec7f8e1be4ee6d",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    // aioredlock 0.7: set, unset, ttl
    {"c75a9bf1538efcdb1f383acc3e273c5089d57e58", "d0aa2b73ba4f70bc72027b8e0135bf28b3232d10",
     {Verb::kTryOrKeep, Wording::kOkOrError, Argv::kValueTtl}},
    {"241e4ca540a1cc4ec1f32d9eb9f879e607d7e6e5", "9450e8d1f30e8ede8b990e500128d954ed16cb0c",
     {Verb::kFree, Wording::kOneOrErrorOrGone, Argv::kValue}},
    {"f908d3f43dbcabc68fc0c9ecaf1fa4a285ecdb0a", "1aefd51f6ba4368b00c887658dab3ad2b3183167",
     {Verb::kLook, Wording::kSecondsLeftOrError, Argv::kValue}},
    // redlock 4.2: acquire, extend, release
    {"e5a322e2634ef59a516e8ea150cb085afafee684", "89f50b6eab3972cfdf0a81b6851b3f0872c353a8",
     {Verb::kTry, Wording::kKeysOrZero, Argv::kValueTtl, KeyCount::kMany}},
    {"ce46f80993d5dac20dd066eb301a4e37994bdbed", "cd40a2473de6c3e6eaeecee7776f9ddb96bd0608",
     {Verb::kKeep, Wording::kKeysOrZero, Argv::kValueTtl, KeyCount::kMany}},
    {"0f0f23b9048b36752b5be114f357ba083449f908", "af6ed3794862f98ad49932ed5cc4bd927a0470e9",
     {Verb::kFree, Wording::kFreedCount, Argv::kValue, KeyCount::kMany}},
    // redlock 5.0.0-beta.2: acquire, extend, release
    {"96da70f7716f27d278a5218544df37fd8b0a5e4c", "89f50b6eab3972cfdf0a81b6851b3f0872c353a8",
     {Verb::kTry, Wording::kKeysOrZero, Argv::kValueTtl, KeyCount::kMany}},
    {"aed6f382e410db8ba7926d4e5e9aab410bf2a78a", "cd40a2473de6c3e6eaeecee7776f9ddb96bd0608",
     {Verb::kKeep, Wording::kKeysOrZero, Argv::kValueTtl, KeyCount::kMany}},
    {"e4612211c9f8f51c257e26e056b0a654b3187242", "af6ed3794862f98ad49932ed5cc4bd927a0470e9",
     {Verb::kFree, Wording::kFreedCount, Argv::kValue, KeyCount::kMany}},
    // @sesamecare-oss/redlock 1.4: acquire, extend, release
    {"1b77b94aa78451d55dfa97e18819bfbfc596cb5b", "f8473656aba6f8f1721793a98ac52dc7dd2c7ea5",
     {Verb::kTry, Wording::kKeysOrZero, Argv::kDatabaseValueTtl, KeyCount::kMany}},
    {"820e9778d2b6733e9ed771e4be90ae73a95a6f3b", "61524ed2e7abac789c54d87341ceb645f32eec0b",
     {Verb::kKeep, Wording::kKeysOrZero, Argv::kDatabaseValueTtl, KeyCount::kMany}},
    {"df51f6837dcfe303d334e6abea9aeae192bab216", "611f866ba1f9f59465c85a9df2216e53a34d87a8",
     {Verb::kFree, Wording::kFreedCount, Argv::kDatabaseValue, KeyCount::kMany}},
    // redis-semaphore 5.8, Mutex: refresh, release
    {"594683e49a64ebaf975caf5f8079a1d097c438f1", "b3c4a9944acd6795a83d0e557307f6fd509f095f",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtl}},
    {"7157921a7cc7cfba979acf6d63f073151df17d12", "606264ca5457e0cb07068299289a4b4173889b80",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    // redlock-universal 0.8: release, extend, atomic extend, inspect, batch
    {"fd83166fb3d7235e3ace652b700c9e217c1adc1f", "8e6d12a9c56bc37d28a5ce3e62047dead63a3827",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    {"e218d686a8f90368e5cd45074f06ce766cad9987", "8eb268dc02854f93658c8c5996f4f84e45440bd0",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtl}},
    {"c000e088bd4aca36ab429d3b7a16fc736f4cb6f1", "9fc559443041c0b5c3f8186f7f45992e0e56afc6",
     {Verb::kKeep, Wording::kCodeAndMillisecondsLeft, Argv::kValueLeastTtl}},
    {"994908155dadb1bed08a5af6dee7fedf956c4826", "2e3efd52d9e00a7dd51d064513637302eca50b81",
     {Verb::kLook, Wording::kValueAndMillisecondsLeftOrNil, Argv::kNothing}},
    {"514d8d1b08387624661da2a9098d3949b633eb3a", "64838a0910b290b270cf52e4e5462c16e56eecb8",
     {Verb::kTryEach, Wording::kCountOrBusyKey, Argv::kValuesTtl, KeyCount::kMany}},
    // @redis-kit/lock 0.1: acquire, extend, release
    {"6d3be821fec3ee441e2e0099186b83490d711fdd", "312ab60435cdfda172a868bed26fd7ececae1ef0",
     {Verb::kTry, Wording::kOneOrZero, Argv::kValueTtl, KeyCount::kMany}},
    {"c2b348917d23acc28b1c31a7efdb419eed04c7f7", "e7bdb70e50fe0d7511f64a9b7e69071a40c541ea",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtl, KeyCount::kMany}},
    {"83ddeb8769fe02bdc67367192ee8a6f61e11a7a8", "03775ed309fdcc05e091277280d70454af85ac00",
     {Verb::kFree, Wording::kFreedCount, Argv::kValue, KeyCount::kMany}},
    // node-redis-warlock 1.0: unlock, touch
    {"5cc368fb92acd8fee3a986dc8e971d6cf28c3b44", "63ce5ee3d2d1f0981aafcee84f7370b8c5db51a2",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    {"78d3bb55c589f1b2edf66f3527f5017f8dfcd6bb", "9395a7cb04ff6e7580f4fc54def0a667112720f2",
     {Verb::kKeep, Wording::kOkOrZero, Argv::kTtlValue, KeyCount::kOneAndArgv}},
    // MurLock 4.4: lock, unlock
    {"4181d5af82ff00f12fe8f2952fed7db5774fc369", "72d4afd013a5b938635c37be62f80eb7abcff47a",
     {Verb::kTry, Wording::kOneIfHeld, Argv::kValueTtl}},
    {"36c51548bc94e82390cca93961e4cfcd20a2c1f7", "b163014b78a7f1ace4790064769a2bf0f6f19410",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    // go-zero 1.11: acquire, release
    {"dbecad63894903ddf755d05d73a3eb7432ef75c0", "ac10274091a72f7fd76353e54bb4496775a4b2db",
     {Verb::kTryOrKeep, Wording::kOkOrNil, Argv::kValueTtl}},
    {"e04ea1352c46ae16a15753d4960bee821bf3b3fa", "8e6d12a9c56bc37d28a5ce3e62047dead63a3827",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    // redsync 4.12 to 4.18: release, touch, touch-or-set
    {"e950836ed1e694540c503ef9972b8de518044d3b", "c93418feaece3989eb65c3d9e15186759f596aad",
     {Verb::kFree, Wording::kOneOrZeroOrGone, Argv::kValue}},
    {"d75bb8b5bd13532ddedd17762e772346e39b321e", "8eb268dc02854f93658c8c5996f4f84e45440bd0",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtl}},
    {"b6b55c439e02c6f52ffb8be7ec8c0d0ac816ea79", "042c1581b7c689ecfb304f9ad2f333982d6aa8db",
     {Verb::kTryOrKeep, Wording::kOneOrZero, Argv::kValueTtl}},
    // redlock-rb 1.2.2 to 2.0.6: lock, unlock, pttl
    {"ceb2b2062e40c51a2b3963fd078bc71f11bdc65c", "6f9c825bad20ab3b83c4753085f6b764abbe02af",
     {Verb::kTryOrKeep, Wording::kOkOrNil, Argv::kValueTtlMayTake}},
    {"8e4905cee18e7c3188d10f2b8b170e403baed34f", "8e6d12a9c56bc37d28a5ce3e62047dead63a3827",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    {"78d2ca48a6dc9ef6892059792a3a0c5237733d64", "05be02574de4726c941869c5dfd926a3367f50f9",
     {Verb::kLook, Wording::kValueAndMillisecondsLeft, Argv::kNothing}},
    // Spring Integration 7, SPIN_LOCK: obtain, renew, unlink, delete
    {"175897a4e379e99e79a54937be09226f76cdcfe5", "ef347646cee580496f7de118b9d9e897fb3a8afa",
     {Verb::kTryOrKeep, Wording::kOneOrNil, Argv::kValueTtl}},
    {"879e0f7b8d83c3266d4e996627438c05dbda0b89", "d602a8fe165998e0f6aa8242471a06c9b1d1b119",
     {Verb::kKeep, Wording::kOneOrNil, Argv::kValueTtl}},
    {"f0f9038aa2b6d6c3436c72d147573ea2a58f0ef2", "32c3e6424e40b75c4abd7adbf7934254b1b90430",
     {Verb::kFree, Wording::kOneOrNil, Argv::kValue}},
    {"356d97191f2b63031781ccc0e8e82f02e1995a90", "cf1e3146ecd786a5de1eb697cb69cc17d0fff903",
     {Verb::kFree, Wording::kOneOrNil, Argv::kValue}},
    // ShedLock 7.9 with safeUpdate: delete, update
    {"194f3902b2dd08557818d09fc2e7682d91480e53", "8e6d12a9c56bc37d28a5ce3e62047dead63a3827",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    {"67256370c2d1c87e2250898075542b1a7fa5b917", "8eb268dc02854f93658c8c5996f4f84e45440bd0",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtl}},
    // Laravel 8: release
    {"647c65a442733a1aa440f99908d249d13b4d6c4a", "8e6d12a9c56bc37d28a5ce3e62047dead63a3827",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    // Laravel 13: refresh
    {"d5f94f1848f0c54fff99d99dbc4d54184a157c02", "f4d9c24956c32e736f731c650aaec2cef933bd05",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueSeconds, KeyCount::kOne, ZeroTtl::kIsEndless}},
    // bsm/redislock 0.10: obtain, refresh, release, pttl
    {"eb0c00d98f6f33b4262419a509002884540f30be", "47f3736e55f69115f2b1ce0d8daee49a9ae7a66a",
     {Verb::kTryOrKeep, Wording::kOkOrNil, Argv::kValueLengthTtl, KeyCount::kMany}},
    {"5a22d7e8431313862816d4416b5e46dd70fc340d", "cbd9aeb7ad32c0beb31a30deb7a710885705a8fd",
     {Verb::kKeep, Wording::kOkOrNil, Argv::kValueTtl, KeyCount::kMany}},
    {"9470c810040e272ee6c579d8d4331aaf6332a7b1", "58ea7183dcc52b19df8fdc1931cd1ee3a3980c77",
     {Verb::kFreeAll, Wording::kOkOrNil, Argv::kValue, KeyCount::kMany}},
    {"66e1084c2d842a7e8c271925aae90219fac4e129", "eac16bc0ad4c1e70c194c0d90f86b96673b5f032",
     {Verb::kLook, Wording::kLeastLeftOrNil, Argv::kValue, KeyCount::kMany}},
    // bsm/redislock 0.9: obtain, refresh, release, pttl
    {"80a1b5f2cfccec3b7119ba7721d2127682b691a7", "46d58d0b7ca8b03e9bd92ab1444e5a9b7a30664d",
     {Verb::kTryOrKeep, Wording::kOkOrNil, Argv::kValueLengthTtl}},
    {"a7aba3bc5d6e99b3003da8b9d80a63b9f4092ecf", "8eb268dc02854f93658c8c5996f4f84e45440bd0",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueTtl}},
    {"cf0e94b2e9ffc7e04395cf88f7583fc309985910", "8e6d12a9c56bc37d28a5ce3e62047dead63a3827",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    {"6484da7d58920897fdc22b7f9afd1a3d47524ea8", "34c2823b0ac9267730863082ba198cd6e8a3f50a",
     {Verb::kLook, Wording::kLeastLeftOrMinusThree, Argv::kValue}},
    // python-redis-lock 4.0: unlock, extend, reset, reset all
    {"90da91872223f85eb1376a17e3c4df21ace8c54b", "97219568872944dfaa0dc46511b4c9af1522dfc4",
     {Verb::kFree, Wording::kZeroOrOneOrTwo, Argv::kValue}},
    {"fed16109024d968d9496e4140fe1355bac05ebff", "21599c680296d6ccc4d542841298644592c0b7a1",
     {Verb::kKeep, Wording::kZeroOrOneOrTwo, Argv::kValueSecondsIfTimed}},
    {"afbc8014508f92e446b56567e8ba600e811c1bd5", "d129c51245cde4538c4b22eb61bff72ad6f79fb3",
     Runs(redisson::ForceUnlockAny)},
    {"b121d3548d693116c3851b63befe947e49f28c7c", "c53b33cbe3136bbb2742b3d39c82530b195631fb",
     Runs(ResetAllLocks)},
    // rueidislock 1.0: acquire for a time, acquire until a date, extend, release
    {"fa3d1aaa7e4145457755016a3d5daf72fa7a11bf", "708fa4b0588d075ec5b009309b9d148b7dba2345",
     {Verb::kTry, Wording::kOkOrNil, Argv::kValueTtl}},
    {"3875d208d9e377969d2022550302cc83ad17b584", "49d7736d9629f9af76fd4a1e22f31916e0d1d257",
     {Verb::kTry, Wording::kOkOrNil, Argv::kValueDate}},
    {"852ba6ec6104340ced36643283c856d4698569e4", "279c4b16af4ba8c3e3f814369aaa9a41a5ceb3f8",
     {Verb::kKeep, Wording::kOneOrZero, Argv::kValueDate}},
    {"9eb62214c9af87ae5f9a9f12bb4520281c0d2ae1", "3979c30b7e7d8dfaffbdc0f1bd8f647aedaf023c",
     {Verb::kFree, Wording::kOneOrZero, Argv::kValue}},
    // redis-semaphore 5.8, Semaphore: acquire, refresh; MultiSemaphore: acquire, refresh, release
    {"43ebdb49120d170e08af560cb4e46e36f8585936", "47bce31588167342bf44ce05df529ff9c0b496e9",
     Runs(semaphores::AddMember)},
    {"999a49a1d07671a8027165641001f5bad44608b3", "36c4e19e96ea736dff27a58bd1fc1209a6ac9f59",
     Runs(semaphores::RefreshMember)},
    {"10c1c2e05e7c48aa5824d227b8c51abcde87b18e", "c952e80a540d1d6dfbac3c57f1d9451b74c46d31",
     Runs(semaphores::AddMembers)},
    {"2327bcdc5edb5b8687f6d19b5e1f42b815ebddab", "7de4438b7d4bd82e0e621d0d0cdcb1361d71ae6f",
     Runs(semaphores::RefreshMembers)},
    {"0bd1010c98f1ddd70a6024fd374489a8ea3d2c12", "414a586a5ef72553fa7be312fd0bfb78d50291bf",
     Runs(semaphores::RemoveMembers)},
    // Symfony Lock 5.4: save, save for reading, put off, delete, exists, and the check for TIME
    {"6fdee501a3714553b74c0d67687b921b90b05d18", "c4c01402eb9eb2da7d0aeabbdda2225bd9121e3d",
     Runs(symfony::Save)},
    {"b5745b5be27d9033eb5d3eb254df2faf502b88df", "53b776442e2b56753d42fe48b7303018a050695f",
     Runs(symfony::SaveRead)},
    {"63be12a3515941092212f15c08327d60916de9fa", "602ed47627c365eb0c8af4f2405c069e70b48ee1",
     Runs(symfony::PutOffExpiration)},
    {"a70f7f5087a0cb2c2c9ca50d1f64e234c2628f0c", "7406d50a4f9dc674c52594f55069ce187e86cbb3",
     Runs(symfony::Delete)},
    {"3b6bdbbe16f821f49177b16c7707f331f015a779", "015a5ae380aa4b3797f0740995f739f275c1dccd",
     Runs(symfony::Exists)},
    {"c481d49b4a48e48a9eeacd5d51655b5fcbb19925", "fa9884f95b74e1e95818efbab64d668df0056f3b",
     Runs(AnswerOne)},
    // Redisson asks by these whether keys may be of different slots
    {"444506ed6079843ae4590ff6caf5f677dae3a35f", "c22f9474304786bf66ecce7ad27757f8991bd42e",
     Runs(AnswerNil)},
    {"e0e1f9fabfc9d4800c877a703b823ac0578ff8db", "90a2482bf05c35264ba010507ec8f88c2dd96f87",
     Runs(AnswerOne)},
});
// clang-format on

}  // namespace

std::span<const ReleasedScript> ReleasedScripts() { return kReleasedScripts; }

}  // namespace lockservice::doors::redis
