// @redis-kit/lock, on node-redis.
"use strict";
const { createClient } = require("redis");
const { TTL_MS, address, run, show } = require("./run.js");

const newClient = () => createClient({ socket: address }).on("error", () => {}).connect();

async function newRedlock(maxRetryAttempts) {
  const { Redlock } = await import(require.resolve("@redis-kit/lock"));
  return new Redlock([await newClient()], { maxRetryAttempts, retryDelayMs: 30, retryJitterMs: 10 });
}

async function tour(k, l) {
  const [one, other, patient] = await Promise.all([0, 0, 1000].map(newRedlock));
  const redis = await newClient();
  const both = await show("acquire two", one.acquire([k, l], 200000));
  await show("acquire one of them", other.acquire([l, l + "2"], 200000));
  await show("extend", both.extend(400000));
  await show("left", redis.ttl(l).then((left) => 300 < left && left <= 400));
  await show("release", both.release());
  const short = await show("acquire for a moment", patient.acquire(k, 500));
  await show("use after expiry", patient.withLock([k, l], 200000, () => redis.exists([k, l])));
  await show("late extend", short.extend(200000));
  await show("late release", short.release());
  await show("exist", redis.exists([k, l]));
}

async function connect(key) {
  const redlock = await newRedlock(0);
  return async () => {
    const lock = await redlock.acquire(key, TTL_MS);
    return lock && (() => lock.release());
  };
}

run(tour, connect);
