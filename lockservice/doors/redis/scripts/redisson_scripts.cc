// The scripts of Redisson 3.17.0 to 4.9.0, as in released_scripts.cc.
#include <algorithm>
#include <array>

#include "lockservice/doors/redis/scripts/holding.h"
#include "lockservice/doors/redis/scripts/redisson.h"
#include "lockservice/doors/redis/scripts/semaphores.h"

namespace lockservice::doors::redis {
namespace {

// The procedure expects the request as the last key, or the error as the last argument. A fair lock
// has these as the fifth, and from 4.9 on has more behind them, which only Redis needs.
template <Procedure kProcedure>
void WithFiveOfEach(Client& client, const ScriptCall& call) {
  const auto five = [](Words words) { return words.first(std::min<std::size_t>(words.size(), 5)); };
  kProcedure(client, {five(call.keys), five(call.argv)});
}

// The watchdog says that a fair lock's waiters are alive. Here their own tries do (kAskAgainMax).
void KeepFairWaiters(Client& client, const ScriptCall& /*call*/) { client.Out().Nil(); }

// ARGV: the thread and its new TTL, which may be shorter. 1, or 0 if it is no holder.
void RetimeThread(Client& client, const ScriptCall& call) {
  const std::optional<std::string> name = client.NameOf(call.Key(1));
  const auto ttl = ParseTtl(call.Argument(2), kMillisecond);
  if (!name || !client.Has(ttl)) return;
  Retime(client, *name, std::string(call.Argument(1)), *ttl,
         [&client](const bool& yes) { client.Out().Integer(yes ? 1 : 0); });
}

// clang-format off
constexpr auto kRedissonScripts = std::to_array<ReleasedScript>({
    // ---- RLock, RSpinLock and the non-reentrant locks
    // from 3.17.0
    {"dad0f8d619e548e04f21fb48d50be5034df3adae", "c5e573a245c0440e8371ad5b35d7701086b68043",
     Runs(redisson::Lock)},
    // from 3.19.0
    {"149c5a8bf18676fd99e9e6e24923bd64d9b62f94", "4dd9ffa2e1df6d42470fd8c41ad175c4b2cca583",
     Runs(redisson::Lock)},
    // from 4.6.1
    {"3daa7be6cf69d9309ad990442e83bf25094f9b22", "78a4576a7a7a3d1fcadc05bd1f8771c49003ddea",
     Runs(redisson::LockOnce)},
    // 3.17.0 to 3.21.3
    {"3ffe249c16dee540ac8ab32e39bd408626b9aff7", "5a006e3e8bc9d71f40ddc2f5600bd8a5a1fb54a8",
     Runs(redisson::Unlock)},
    // 3.22.0 to 3.23.5
    {"778cea8aada230ae060b432fc333adaec85f2f4c", "66e414a31af4aaac9a470de70aba88630c0bb842",
     Runs(redisson::Unlock)},
    // from 3.24.0
    {"6866459238a13a701d42f4971f12d9f3a50e2442", "dffc9fc3e2b516a19315eec62989edadfd423fb9",
     Runs(redisson::Unlock)},
    // 3.17.0 to 3.23.5
    {"5b9e58d1bcb8498e14aa1d5b49a1ca5b90748946", "467e5c09e9be4db986f970e67c14dc97e2ef895e",
     Runs(redisson::SpinUnlock)},
    // from 3.24.0
    {"73ac2729af29ea9a975f95e8097f7ee9a74cce3d", "4e4d5035d53a19cb90cf469b388979f4033420f4",
     Runs(redisson::SpinUnlock)},
    // 3.17.0 to 3.21.3
    {"7e9c80b3d786b95d5d4aaf8fd73adb9775fa6fb1", "b662183f23083616b4977e35d807c78aafa3aa58",
     Runs(redisson::ForceUnlockAny)},
    // from 3.22.0
    {"605e338249a7a1d40df83b04f7658354f883b41b", "cfde7667124e166fcd39e67f2330c93db3cb3999",
     Runs(redisson::ForceUnlockAny)},
    // from 3.17.0
    {"51b433c3cc9a6ca991b3aefec63d23490c246318", "1008edec919fef33593c11ed17ce3333ce985d71",
     Runs(redisson::ForceUnlockAny)},
    // 3.17.0 to 3.43.0
    {"8e19a1ddbdee9138df9f32a480c57addab4353d1", "4f185567052901da95157d5d777b34c2aca36de0",
     Runs(redisson::Renew)},
    // from 3.44.0
    {"6a3d31570dc6f4b0bd32bcdc8e75667747c6f635", "cf08b6377502e83650ad1a1d109a81a645b9bffb",
     Runs(redisson::RenewMany)},
    // from 3.17.0, for multi-locks
    {"3fd750e0b43af99dbd223e5523718f18cded3664", "1996012683b35dca213280034d744f9a75c27e27",
     Runs(redisson::Expire)},
    // from 4.9.0
    {"d369105152a52ecf39a7c7c72147ac28e844cc78", "02ce9e90366d5f143b43cdce5ce83bfea77f3b90",
     Runs(RetimeThread)},
    // ---- RFencedLock
    // from 3.19.0
    {"46b5551ba403d6152a7a6eca122e08728d6c8c66", "47fd6ca1c46a0ddd2245745960e0ac92a65f99a2",
     Runs(redisson::Lock)},
    // from 3.19.0
    {"49babb5a1e6a0c5f188c2ae62b93b51cdfd63e45", "39df9ecfe36f3166758f648d49b5cc1717e1c9e3",
     Runs(redisson::FencedLock)},
    // ---- RFairLock
    // 3.17.0 to 3.30.0
    {"aa0a28d2eb7cbeb50151315a58eb75302d8dfa40", "e862e111c564e98e6f84c7e4b746ffa007bc1249",
     Runs(redisson::Lock)},
    // 3.31.0 to 4.8.0
    {"d20501c26a30adf6fb0fe9883bbbcc497e6157e2", "e765e8e98b206bd60786c3b28673306f25916575",
     Runs(redisson::Lock)},
    // from 4.9.0
    {"737670bbabd30a22fc4798fab37e2f1a8e1ec4ea", "79a0b5bbdf05212dfdc1c284cd4c7dd763243a51",
     Runs(redisson::Lock)},
    // 3.17.0 to 3.30.0
    {"762bfafa6be221431a0b668685dd15c926483619", "4e75ead9dbab3b661e360073b497a709f67e2f13",
     Runs(redisson::FairLock)},
    // 3.31.0
    {"f453a73adbe05f097ff2810e5e0c0489a9350076", "044e8e2b86594eb75ad66849aa67d620c2755b8a",
     Runs(redisson::FairLock)},
    // 3.32.0 to 3.44.0
    {"929defe0321e0a4c943b4244951d3a730b6eaabc", "3a11b5bd7d6d06e460f2b5715633b20554e9ecdc",
     Runs(redisson::FairLock)},
    // 3.45.0 to 4.8.0
    {"8f6ed299ffd259f0539c20f89253998c0777ea75", "83a99d1b841f073fc962a7c660f36058d645e386",
     Runs(redisson::FairLock)},
    // from 4.9.0
    {"40cbdddefd5c54b98e0d3c1181a153d6f8a06a36", "acb16891e316158b622fabed6713a9913c94f25a",
     Runs(redisson::FairLock)},
    // 4.6.1 to 4.8.0
    {"5bea9498faee85066db11f2f8bf80fccbf222eaf", "43f9e375c768093fe4d90c9a4f537182f0fb85af",
     Runs(redisson::LockOnce)},
    // from 4.9.0
    {"7c85e4e5d551bb1bed03a09f57a0dd4efe1dac92", "751a0f0e873a4aa1874870d835ec670329c4dfee",
     Runs(WithFiveOfEach<redisson::LockOnce>)},
    // 4.6.1 to 4.8.0
    {"46724422f148047badd768b1b1a3d750d86bded2", "b9573674276357fb6da255ca8c912a2ce3de2879",
     Runs(redisson::FairLockOnce)},
    // from 4.9.0
    {"30a551e4f0ced1ddebab1aa3489b36ac6ee7c550", "7e1e9a717d501c8c38b4c007266794a66760c2a5",
     Runs(WithFiveOfEach<redisson::FairLockOnce>)},
    // 3.17.0 to 3.21.3
    {"35d32367b21753c39b55dc64d1906fee627cc9a8", "592e1ec898cc83f962dd45ddeed28e22566b2938",
     Runs(redisson::UnlockOrFree)},
    // 3.22.0 to 3.23.5
    {"14f85250fb2a386500bf8e4b25a8e95db140ff0c", "22bba1fa3d7da77e814e2e93bee568166380e6ec",
     Runs(redisson::UnlockOrFree)},
    // 3.24.0 to 3.30.0
    {"ca303f8587d0942f8a0021f62338626ca4dd0118", "8200707cfad4a69f4b5094fd8e404b856411bfab",
     Runs(redisson::UnlockOrFree)},
    // 3.31.0 to 4.8.0
    {"367f80bd2e300e411fb0936d9b601e5bcb3fd4b6", "4c848b35f19998e24f811997a0024ae3e8b3f9e0",
     Runs(redisson::UnlockOrFree)},
    // from 4.9.0
    {"2c474b1b4951ae6dacbb79f7a9d82b3788c774be", "598aa70691ea5a90cff2eb2534ba1feb1f276a5c",
     Runs(WithFiveOfEach<redisson::UnlockOrFree>)},
    // 3.17.0 to 3.21.3
    {"95cdf4b03f82c82edf987c7d216b4b67d861b14f", "541067cf87ded032d114136123d1cb6af0d79304",
     Runs(redisson::ForceUnlockAny)},
    // 3.22.0 to 3.30.0
    {"047c11d7fec40d0102fe9903ff1e19e9a1dec610", "ff315c3b3be6a243482df4ced5820744a7a5207c",
     Runs(redisson::ForceUnlockAny)},
    // 3.31.0 to 4.8.0
    {"71ed11d4e4818119ac560b3d670a7f08256afc46", "df0dd28a29a8a3fd938a96b92e82bd05135ef833",
     Runs(redisson::ForceUnlockAny)},
    // from 4.9.0
    {"13ccae82c8b67bc6bca32ee3ed6c2c96ce866a54", "c39da16101238818827891de9f718a456b06bc60",
     Runs(redisson::ForceUnlockAny)},
    // 3.17.0 to 4.8.0
    {"d1ddef65ad80886b5d36e023c99930044ddd653a", "e7432892d17cb3978db67c546b35064cf2afba89",
     Runs(redisson::LeaveQueue)},
    // from 4.9.0
    {"3ca5f24bcd95530e37030688932ebf497f7f1830", "b628c1ae600ab60fdd4fddc3b15df1dbd141dc1e",
     Runs(redisson::LeaveQueue)},
    // from 4.9.0
    {"06daf4d397ae38bffd2c85a2a01394011f537908", "f92aca1597839da55e0e36cd432e12437dc920fa",
     Runs(KeepFairWaiters)},
    // ---- RReadWriteLock
    // from 3.17.0
    {"95553a6ff11176c18e71344e89d116b06fd6f753", "8153b06b97ab4a9e81b58af749f9bd3590357c90",
     Runs(redisson::ReadLock)},
    // 3.17.0 to 3.21.3
    {"f5469be4bfe5232d519471092634b3ee84e5ee6f", "4dd98933b28342c115320a5eda202ff6fd6b0320",
     Runs(redisson::ReadUnlockOrFree)},
    // 3.22.0 to 3.23.5
    {"92a54c31a4dc3b46f81e24a6dd5bb7d677c6f882", "a0de3b1bd6ba58f5104d7f3d6ba7e959c917b254",
     Runs(redisson::ReadUnlockOrFree)},
    // 3.24.0 to 3.43.0
    {"5947c0fee6ca25ae094ec1b3e7a2559a9273d29f", "00018685d14ab7104a0d2bfd72d526336d5fb2b8",
     Runs(redisson::ReadUnlockOrFree)},
    // from 3.44.0
    {"6e1b10e11ac0a3ed8e902562ecd32ce01b553039", "c1f4e3f04078f56967b1383210420b3b2e1d6486",
     Runs(redisson::ReadUnlock)},
    // 3.17.0 to 3.21.3
    {"23f9bc91439172625235ce2ee06d6647f08a7e27", "250e0066106ecfcf8c0857615b21963b27fba241",
     Runs(redisson::ForceReadUnlock)},
    // from 3.22.0
    {"27dbe744e95c1d854a7f556cc6817030de2d0d01", "88706ff935b962aed900938b23fa44ae4715ea7d",
     Runs(redisson::ForceReadUnlock)},
    // from 3.24.0
    {"8ad44f1ba014938c20da38206b6d496c85ec1aed", "1280aeffb609093ccd33452f5c9c922236782022",
     Runs(redisson::IsReadLocked)},
    // 3.17.0 to 3.43.0
    {"6563941ff57e01b8cf61e86907b80686438a2f74", "a21720e1c21c40ee052acf885dbd7594eaf7050e",
     Runs(redisson::RenewReaders)},
    // 3.44.0 to 3.52.0
    {"1affef780a01e1406cb1968c62918f618d10d6a3", "e6d4f386c8cc00a3c1285a1702e7b2defacf53d0",
     Runs(redisson::RenewReadersOfMany)},
    // 4.0.0 to 4.3.1
    {"d6564f42b98d6eece0e940a478ee248f80b8a90a", "8d893e2d192c1336a17aa5d28bcfe0ff0cf38c65",
     Runs(redisson::RenewReadersOfMany)},
    // 4.6.1 to 4.8.0
    {"38d2b478dfbe264ab67c221b7e4be62245f00ba0", "32884c3fc6ff6fb24093fdc77dd18f8b4b5f9648",
     Runs(redisson::RenewNamedReaders)},
    // from 4.9.0
    {"460fc07f13986fe65befb09ee5e5dbc7e5a5c3c3", "9a7cc6e17287cf7d15397da1e3afd27099734cde",
     Runs(redisson::RenewNamedReaders)},
    // from 3.17.0
    {"6306ba3bf1f563b284bed52d305fce615c6664d9", "15a6616e3ff067eb3513916ba9bbf1e556d2c233",
     Runs(redisson::WriteLock)},
    // 3.17.0 to 3.21.3
    {"baa634f6184acc1b8f145e810a0e0e00967a3cbe", "9339704cdf3d82f3297c1affe265aa795c1f3120",
     Runs(redisson::WriteUnlockOrFree)},
    // 3.22.0 to 3.23.5
    {"319a1cdf1b56c767a0a9adf2224250bf811f110c", "d9f5b0f844658a524cb4747b252de523b9a656b5",
     Runs(redisson::WriteUnlockOrFree)},
    // 3.24.0 to 3.43.0
    {"d29c5559782035515d32e926762830b3304b49be", "bd1cda321f593b50dd1521781a53ebfd58251883",
     Runs(redisson::WriteUnlockOrFree)},
    // from 3.44.0
    {"21f5fb0f8ddfa9be5c3e0c9757c128796add75c6", "28c9857df57a2f1860e3a8f943de09c0c4f2af4a",
     Runs(redisson::WriteUnlock)},
    // 3.17.0 to 3.21.3
    {"23639b0b2d18d26ce352e148ff4ac5b8e984b696", "277a848f943f53d6e86b6fc1c916fb2b5c9ce115",
     Runs(redisson::ForceWriteUnlock)},
    // from 3.22.0
    {"2e2cb2a3b13e2e80e4236ef6a25beaf365dba608", "46025040c57691d031888e42b1fe9d7c00ddbf2e",
     Runs(redisson::ForceWriteUnlock)},
    // ---- RSemaphore
    // from 3.17.0
    {"c7dc9d189c1715465a31a06ddbc008585e0c20be", "bcf3ff3d068d094bcf872a514dc56d81e96fb58f",
     Runs(semaphores::Draw)},
    // 3.17.0 to 3.21.3
    {"6ef996845b2b97db21c5bc1ed04b8eae2babe56f", "63c38a03470559eb929b7ce3d79d101e89b1dae0",
     Runs(semaphores::Add)},
    // from 3.22.0
    {"ae27582488dd01f4e238cc0733a12146d410eb44", "a26bde9061671ef15a72f38820b77a7d2f2e65ca",
     Runs(semaphores::Add)},
    // 3.17.0 to 3.21.3
    {"af883fdf25153ad9a41ad1c0d5dfde728728961a", "37f016d6fbe804969e8999f8b01d68ce3895d8f5",
     Runs(semaphores::Add)},
    // from 3.22.0
    {"98238d408c6755085344670d3a2ddaa55cf177a9", "bdfdbcc69704c5f9c20e3975162f10ed8dda5aff",
     Runs(semaphores::Add)},
    // from 4.0.0
    {"6883802454c09d455e3234c8b01549adf1fb8b4c", "5b741ac472a747f0567a92bdcf944e93b971be00",
     Runs(semaphores::AddIfThere)},
    // from 3.17.0
    {"c87766d572855e9461c4ecd453db5d1cbab6119e", "e00700021e94ca94df68935ddc416bf7fbac3e57",
     Runs(semaphores::Drain)},
    // 3.17.0 to 3.21.3
    {"8d41a082c3a98f3e882844af9c9e9f9fbd7f8573", "3ffdfe7d641ab642d0a18575e9c6988a3a0ae8be",
     Runs(semaphores::SetIfAbsent)},
    // from 3.22.0
    {"241ce4e87e652b4f9b39d33cbcd7df9ee8ed906c", "4e836c89fa2971a63395729cf873c349fe74a74e",
     Runs(semaphores::SetIfAbsent)},
    // from 3.29.0
    {"38bf99884eb94708a40a9aabacb15b4c5f16e804", "ddec4a4f45174982f2c0616eae545cc2211170db",
     Runs(semaphores::SetIfAbsentForATime)},
    // ---- RPermitExpirableSemaphore
    // 3.17.0 to 3.21.3
    {"9dd7dc38c905805c04c8f14cb8aae2bd5dd529b0", "82d5966759697c0032346ddd1d5bbacfefe9c514",
     Runs(semaphores::AcquireOne)},
    // 3.22.0 to 3.23.3
    {"d47a2fd3852467e5e7f2d1618c92a1ca719fcf7a", "12c5b5e2a80e346b76f8a2c24a3f7a3adcd3697e",
     Runs(semaphores::AcquireOne)},
    // from 3.23.4
    {"992c96b09a3d8ea0b37f5dc12e5347a44d93909d", "81e6ef816d09a16dfb30b1a48f26b1ee6e37f460",
     Runs(semaphores::AcquireMany)},
    // 3.17.0 to 3.21.3
    {"2eac39f9e36394f850326ea7cd240d6ebc715ae2", "8dd0dd6a44ab478bd38a6266b029e8b2692ccb6e",
     Runs(semaphores::ReleaseOne)},
    // from 3.22.0
    {"4ce079451bee2993ce00c8a4e205b536c6ccad67", "e508786b6d361f27a488433bacc13e6ccd3fbc58",
     Runs(semaphores::ReleaseOne)},
    // 3.23.4 to 3.40.2
    {"bb41a8ec1cd921c89e9d8f2ddde38ad13a2e8b74", "e4bb69bccca9285051ea80666664131aaa0daa35",
     Runs(semaphores::ReleaseSome)},
    // from 3.41.0
    {"cf3ab77b1c0ae1226ae0e06e5cb18ee75f56c96b", "452a54e3d5f0c05fd498813019843b37f2b771ff",
     Runs(semaphores::ReleaseAllOrNone)},
    // 3.17.0 to 3.21.3
    {"5100a65fefa9ca6c9ed0977c06c41c68e2e847e8", "cea07995934049cbc73a50f6880f8d94877eee14",
     Runs(semaphores::UpdateLeaseTime)},
    // from 3.22.0
    {"2298b02cc67a89f2a638e47503db3675c73d77f5", "19eb9ff76996a43c13c7cc02518ad8fa1f2b0565",
     Runs(semaphores::UpdateLeaseTime)},
    // from 3.41.0
    {"8be95cb5221cc7ee883cacb8859a8b32ef501a0e", "1ca261d0ca527216a769ef32b3febd0f53c6b38c",
     Runs(semaphores::LeaseTime)},
    // 3.17.0 to 3.21.3
    {"6aee5085c7e0b3ff5d8612116a9b5f2ceb1fdab2", "d12259b87043592941de74f495bbe2ac04c13e11",
     Runs(semaphores::CountAvailable)},
    // from 3.22.0
    {"26b3972b2c9e617556282f404cb79709d746a713", "71d15bc195ea8011491d15bc76dcddce31b55142",
     Runs(semaphores::CountAvailable)},
    // 3.19.1 to 3.21.3
    {"dd0e62727caf54b589ae8e4bf22c32ec5ec33250", "22f7becd055013fa30fd6483f5ce863d657b3386",
     Runs(semaphores::CountAcquired)},
    // from 3.22.0
    {"6f0b0be79a0c146c778cb14f40c10eb5b706e574", "36f7f4a0e8f6df0f2d948c0b052656c5235bb952",
     Runs(semaphores::CountAcquired)},
    // 3.19.1 to 3.21.3
    {"795a15adb7654812d3711bed0f526f84076f8f4e", "85e4c3eea400843b71cf838f709bd49ad9a45742",
     Runs(semaphores::CountAll)},
    // from 3.22.0
    {"e242db5c1c68811b0d26a41937dcf22415b6d872", "e09c5a888a9f95e8561cd3b28819d7db94860bb2",
     Runs(semaphores::CountAll)},
    // 3.17.0 to 3.18.0
    {"44d63d4882cfdb9af87c32c96c24a9e1e15cffd5", "2712f86b38616798854553ab4d7d8dd59abaeac5",
     Runs(semaphores::SetIfAbsent)},
    // 3.19.1 to 3.21.3
    {"f753b3fd2954a5f1ed4d8f95a9c41819ecc27f41", "955bd494a1ca9894eb557b91eee93934e8805f78",
     Runs(semaphores::Set)},
    // 3.22.0 to 3.23.3
    {"055e71dede7c0d07958c639e4661ab8bd36c4ab9", "c93dd34c68181774c25df81ec1885ab99526f4bc",
     Runs(semaphores::Set)},
    // from 3.23.4
    {"494d8561fee0cdb033f6c28d74c052c52189a578", "5f8ac9c3b92f37753847f6e70efb2f24258dc9a3",
     Runs(semaphores::Set)},
    // 3.17.0 to 3.21.3
    {"575a088d37e6b44b707ce3103c04a03c2cd504bd", "06dd876abfe3f6007f9bb5ab7857bf1a8b5a970b",
     Runs(semaphores::Add)},
    // from 3.22.0
    {"ec6fb1cd5f66817424e8fe70fee7929391b7c6f0", "2cd8c2ff8129af3216a6693853696f926853157a",
     Runs(semaphores::Add)},
});
// clang-format on

}  // namespace

std::span<const ReleasedScript> RedissonScripts() { return kRedissonScripts; }

}  // namespace lockservice::doors::redis
