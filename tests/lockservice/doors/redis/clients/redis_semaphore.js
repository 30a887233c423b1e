// The Mutex of redis-semaphore, on ioredis.
"use strict";
const { Mutex } = require("redis-semaphore");
const { TTL_MS, newIoredis, run, show } = require("./run.js");

const ONCE = { acquireAttemptsLimit: 1, retryInterval: 1, refreshInterval: 0 };

async function tour(k) {
  const [one, other] = [newIoredis(), newIoredis()];
  const mine = new Mutex(one, k, { lockTimeout: 200000 });
  await show("acquire", mine.acquire());
  await show("try", new Mutex(other, k, ONCE).tryAcquire());
  await show("acquire in vain", new Mutex(other, k, { acquireTimeout: 50 }).acquire());
  // A mutex that is handed over begins with a refresh.
  const handed = (identifier) =>
    new Mutex(other, k, { identifier, acquiredExternally: true, lockTimeout: 400000 });
  await show("refresh as another", handed("another").tryAcquire());
  await show("refresh", handed(mine.identifier).tryAcquire());
  await show("left", one.ttl("mutex:" + k).then((left) => 300 < left && left <= 400));
  await show("release", mine.release());
  const short = new Mutex(one, k, { lockTimeout: 300, refreshInterval: 0, acquireTimeout: 60000 });
  await show("acquire for a moment", short.tryAcquire());
  const later = new Mutex(other, k, { lockTimeout: 200000, acquireTimeout: 60000 });
  await show("acquire after expiry", later.acquire());
  await show("late release", short.release());
  await show("still held", one.get("mutex:" + k).then((value) => value === later.identifier));
}

function connect(key) {
  const redis = newIoredis();
  return async () => {
    const mutex = new Mutex(redis, key, { ...ONCE, lockTimeout: TTL_MS });
    return (await mutex.tryAcquire()) && (() => mutex.release());
  };
}

run(tour, connect);
