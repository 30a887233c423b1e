// node-redis-warlock, on ioredis.
"use strict";
const { promisify } = require("node:util");
const Warlock = require("node-redis-warlock");
const { TTL_MS, newIoredis, run, show } = require("./run.js");

// Gives the lock's value, or false.
const lock = (warlock, key, ttl) =>
  new Promise((resolve, reject) =>
    warlock.lock(key, ttl, (error, unlock, id) => (error ? reject(error) : resolve(unlock && id))));
const unlock = (warlock, key, id) => promisify(warlock.unlock)(key, id);

async function tour(k) {
  const redis = newIoredis();
  const [one, other] = [Warlock(redis), Warlock(newIoredis())];
  const id = await lock(one, k, 200000);
  await show("lock again", lock(other, k, 200000));
  await show("touch as another", other.touch(k, "another", 400000));
  await show("touch", other.touch(k, id, 400000));
  await show("left", redis.ttl(k + ":lock").then((left) => 300 < left && left <= 400));
  await show("unlock as another", unlock(other, k, "another"));
  await show("unlock", unlock(one, k, id));
  const short = await lock(one, k, 300);
  const release = await promisify(other.optimistic)(k, 200000, 1000, 30);
  await show("late unlock", unlock(one, k, short));
  await show("unlock", promisify(release)());
}

function connect(key) {
  const warlock = Warlock(newIoredis());
  return async () => {
    const id = await lock(warlock, key, TTL_MS);
    return id && (() => unlock(warlock, key, id));
  };
}

run(tour, connect);
