// Node's libraries, for driving.py. An adapter gets the servers and the lock's name. It gives a function that
// takes the lock for so many milliseconds, and returns `extend` and `release`, or nothing if the lock is busy.
// These two fail if they throw, or return false or 0.
"use strict";
const { randomUUID } = require("node:crypto");
const { once } = require("node:events");
const { createInterface } = require("node:readline");
const { promisify } = require("node:util");
const { RELEASE, newIoredis } = require("../../redis/clients/run.js");

const TTL_MS = 1000 * process.argv[2];
const EXTEND = RELEASE.replace("'del', KEYS[1]", "'pexpire', KEYS[1], ARGV[2]");

const newPool = (socket) =>
  require("redis").createClientPool({ socket }, { minimum: 4 }).on("error", () => {}).connect();

// For the libraries that throw if a lock is busy.
const unless = (busy, promise) =>
  promise.catch((error) => {
    if (!busy.test(error.message)) throw error;
  });

const plain = (send, name) => async (ttl) => {
  const value = randomUUID();
  return (await send("SET", name, value, "NX", "PX", `${ttl}`)) && {
    extend: () => send("EVAL", EXTEND, "1", name, value, `${ttl}`),
    release: () => send("EVAL", RELEASE, "1", name, value),
  };
};

function ioredis(options, name) {
  const redis = newIoredis(options);
  return plain((...words) => redis.call(...words), name);
}

const redlock = (module) => ([server], name) => {
  const library = require(module);
  const locks = new (library.Redlock ?? library.default ?? library)([newIoredis(server)], { retryCount: 0 });
  return async (ttl) => {
    let lock = await unless(/attempts to lock|quorum/, locks.acquire([name], ttl));
    return lock && { extend: async () => (lock = await lock.extend(ttl)), release: () => locks.release(lock) };
  };
};

const redisSemaphore = (kind, ...counts) => ([server], name) => {
  const redis = newIoredis(server);
  return async (ttl) => {
    const lock = new (require("redis-semaphore")[kind])(redis, name, ...counts, {
      lockTimeout: ttl, refreshInterval: ttl / 3, acquireAttemptsLimit: 1, onLockLost() {},
    });
    return (await lock.tryAcquire()) && { extend: () => lock.isAcquired, release: () => lock.release() };
  };
};

const adapters = {
  ioredis: ([server], name) => ioredis(server, name),
  "ioredis-sentinel": (sentinels, name) => ioredis({ sentinels, name: "mymaster" }, name),
  redlock4: redlock("redlock"),
  redlock5: redlock("redlock5"),
  sesamecare: redlock("@sesamecare-oss/redlock"),
  mutex: redisSemaphore("Mutex"),
  semaphore: redisSemaphore("Semaphore", 1),
  "multi-semaphore": redisSemaphore("MultiSemaphore", 3, 2),

  async "node-redis"([server], name) {
    const pool = await newPool(server);
    return plain((...words) => pool.sendCommand(words), name);
  },

  async "redlock-universal"([server], key) {
    const { IoredisAdapter, createLock } = require("redlock-universal");
    const redis = newIoredis(server);
    await redis.ping();
    return async (ttl) => {
      const lock = createLock({ adapter: new IoredisAdapter(redis), key, ttl, retryAttempts: 0 });
      const handle = await unless(/already held/, lock.acquire());
      return handle && { extend: () => lock.extend(handle, ttl), release: () => lock.release(handle) };
    };
  },

  async "redis-kit"([server], name) {
    const { Redlock } = await import(require.resolve("@redis-kit/lock"));
    const locks = new Redlock([await newPool(server)], { maxRetryAttempts: 0 });
    return async (ttl) => {
      const lock = await locks.acquire(name, ttl);
      return lock && { extend: () => lock.extend(ttl), release: () => lock.release() };
    };
  },

  warlock([server], name) {
    const locks = require("node-redis-warlock")(newIoredis(server));
    return promisify((ttl, done) => locks.lock(name, ttl, (error, unlock, id) =>
      done(error, unlock && { extend: () => locks.touch(name, id, ttl), release: promisify(unlock) })));
  },

  async murlock([socket], name) {
    const { NestFactory } = require("@nestjs/core");
    const { MurLockModule, MurLockService } = require("murlock");
    const module = MurLockModule.forRoot({ redisOptions: { socket }, wait: 10, maxAttempts: 1 });
    const locks = (await NestFactory.createApplicationContext(module, { logger: false })).get(MurLockService);
    return async (ttl) => {
      const id = randomUUID();
      return (await unless(/Failed to obtain/, locks.lock(name, ttl, id))) && { release: () => locks.unlock(name, id) };
    };
  },

  "node-redisson"([options], name) {
    const { Redisson } = require("node-redisson");
    const lock = new Redisson({ lockWatchdogTimeout: BigInt(TTL_MS), redis: { options } }).getLock(name);
    return () => lock.lock().then(() => ({ extend: () => lock.isLocked(), release: () => lock.unlock() }));
  },

  etcd3(servers, name) {
    const { Etcd3 } = require("etcd3");
    const client = new Etcd3({ hosts: servers.map(({ host, port }) => `${host}:${port}`) });
    return async (ttl) => {
      const lock = await unless(/Failed to acquire/, client.lock(name).ttl(ttl / 1000).acquire());
      return lock && { extend: () => !lock.lease.revoked(), release: () => lock.release() };
    };
  },

  consul([server], key) {
    const client = require("consul")(server);
    return async (ttl) => {
      // It gives a lock up if a blocking query takes longer than the TTL.
      const lock = client.lock({ key, session: { ttl: `${ttl}ms` }, lockwaittime: "5s", lockretrytime: "1s" });
      let holds = true;
      lock.on("error", () => {}).on("end", () => (holds = false)).acquire();
      await once(lock, "acquire");
      return { extend: () => holds, release: () => (lock.release(), once(lock, "end")) };
    };
  },
};

const [takers, held] = [{}, {}];

async function obey(client, verb, words) {
  if (verb === "open") {
    const [library, addresses, name] = words;
    const servers = addresses.split(",").map((each) => each.split(":")).map(([host, port]) => ({ host, port: +port }));
    return (takers[client] = await adapters[library](servers, name));
  }
  if (verb === "take") return (held[client] = await takers[client](1000 * words[0]));
  return (await held[client][verb]()) ?? true;
}

createInterface(process.stdin).on("line", async (line) => {
  const [client, verb, ...words] = line.split(" ");
  const answer = await obey(client, verb, words).then((done) => (done ? "yes" : "no"), String);
  console.log(client, answer.replace(/\s+/g, " "));
});
