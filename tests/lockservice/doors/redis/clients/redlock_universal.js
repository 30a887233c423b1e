// redlock-universal, on ioredis.
"use strict";
const { IoredisAdapter, LockManager, createLock } = require("redlock-universal");
const { TTL_MS, newIoredis, run, show } = require("./run.js");

async function newAdapter() {
  const redis = newIoredis();
  await redis.ping();
  return new IoredisAdapter(redis);
}

async function tour(k, l) {
  const [one, other] = [await newAdapter(), await newAdapter()];
  const newLock = (adapter, ttl, retryAttempts) => createLock({ adapter, key: k, ttl, retryAttempts, retryDelay: 30 });
  const isAbout = (ttl) => other.inspect(k).then((lock) => ttl * 0.75 < lock.ttl && lock.ttl <= ttl);
  const mine = newLock(one, 200000, 0);
  await show("inspect a free lock", other.inspect(k));
  const handle = await show("acquire", mine.acquire());
  await show("acquire again", newLock(other, 200000, 0).acquire());
  await show("extend", mine.extend(handle, 400000));
  await show("left", isAbout(400000));
  const prolong = (value) => one.atomicExtend(k, value, 100, 800000).then((result) => result.resultCode);
  await show("prolong as another", prolong("another"));
  await show("prolong", prolong(handle.value));
  await show("left", isAbout(800000));

  const manager = new LockManager({ nodes: [other], defaultTTL: 200000, defaultRetryAttempts: 0 });
  await show("a batch with a busy key", manager.acquireBatch([l, k], { retryAttempts: 0 }));
  await show("nothing of it is held", other.get(l));
  await show("release", mine.release(handle));
  await show("release again", mine.release(handle));
  await show("prolong a free lock", prolong(handle.value));
  await show("a batch", manager.acquireBatch([k, l]).then((handles) => manager.releaseBatch(handles)));

  const short = await show("acquire for a moment", newLock(one, 300, 0).acquire());
  await show("use after expiry", newLock(other, 200000, 1000).using(() => mine.release(short)));
  await show("locked", mine.isLocked(k));
}

async function connect(key) {
  const adapter = await newAdapter();
  return async () => {
    const lock = createLock({ adapter, key, ttl: TTL_MS, retryAttempts: 0 });
    const handle = await lock.acquire();
    return () => lock.release(handle);
  };
}

run(tour, connect);
