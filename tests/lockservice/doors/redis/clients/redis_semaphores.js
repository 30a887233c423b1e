// The Semaphore or the MultiSemaphore of redis-semaphore, as the first argument says; on ioredis.
"use strict";
const { setTimeout: sleep } = require("node:timers/promises");
const { MultiSemaphore, Semaphore } = require("redis-semaphore");
const { TTL_MS, newIoredis, run, show } = require("./run.js");

const ONCE = { acquireAttemptsLimit: 1, retryInterval: 1, refreshInterval: 0, lockTimeout: 200000 };
const PATIENTLY = { acquireAttemptsLimit: Infinity, retryInterval: 30, acquireTimeout: 60000 };

// It has room for so many holders. A MultiSemaphore has one permit to spare.
const newSemaphore = (redis, key, holders, options) =>
  process.argv[2] === "Semaphore"
    ? new Semaphore(redis, key, holders, { ...ONCE, ...options })
    : new MultiSemaphore(redis, key, 3 * holders + 1, 3, { ...ONCE, ...options });

async function tour(k, l) {
  const [one, other] = [newIoredis(), newIoredis()];
  const [first, second, third] = [one, other, other].map((redis) => newSemaphore(redis, k, 2));
  await show("acquire", first.tryAcquire());
  await show("acquire a second", second.tryAcquire());
  await show("acquire a third", third.tryAcquire());
  // A semaphore that is handed over begins with a refresh.
  const handed = (identifier) => newSemaphore(other, k, 2, { identifier, acquiredExternally: true });
  await show("refresh as another", handed("another").tryAcquire());
  await show("refresh", handed(first.identifier).tryAcquire());
  await show("release", first.release());
  await show("refresh after the release", handed(first.identifier).tryAcquire());
  await show("acquire the third", third.tryAcquire());
  await show("full again", first.tryAcquire());
  await show("release", Promise.all([second.release(), third.release()]));
  const all = await Promise.all([1, 2, 3, 4, 5].map(() => newSemaphore(newIoredis(), k, 2).tryAcquire()));
  await show("of five at once", all.filter(Boolean).length);

  // In Redis, permits expire by the lockTimeout of whoever asks next, so all have the same.
  const short = { ...PATIENTLY, lockTimeout: TTL_MS };
  const dead = newSemaphore(one, l, 1, short);
  const refreshed = newSemaphore(other, l, 1, { ...short, refreshInterval: TTL_MS / 10 });
  await show("acquire for a moment", dead.tryAcquire());
  await show("acquire after expiry", refreshed.tryAcquire());
  await show("late release", dead.release());
  await sleep(TTL_MS * 1.25);
  await show("held beyond its first TTL", newSemaphore(one, l, 1, { lockTimeout: TTL_MS }).tryAcquire());
  await show("release", refreshed.release());
}

function connect(key) {
  const redis = newIoredis();
  return async () => {
    const semaphore = newSemaphore(redis, key, 1, { lockTimeout: TTL_MS });
    return (await semaphore.tryAcquire()) && (() => semaphore.release());
  };
}

run(tour, connect);
