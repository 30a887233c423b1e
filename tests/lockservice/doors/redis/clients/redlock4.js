// redlock 4, on ioredis.
"use strict";
const Redlock = require("redlock");
const { TTL_MS, newIoredis, run, show } = require("./run.js");

const newRedlock = (retryCount) =>
  new Redlock([newIoredis()], { retryCount, retryDelay: 30, retryJitter: 10 });

async function tour(k, l) {
  const [one, other, patient] = [newRedlock(0), newRedlock(0), newRedlock(-1)];
  const redis = newIoredis();
  const both = await show("lock two", one.lock([k, l], 200000));
  await show("lock one of them", other.lock(l, 200000));
  await show("extend", both.extend(400000));
  await show("left", redis.ttl(l).then((left) => 300 < left && left <= 400));
  await show("unlock", both.unlock());
  await show("unlock again", both.unlock());
  await show("lock for a moment", patient.lock(k, 300));
  const later = await show("lock after expiry", patient.lock([k, l], 200000));
  await show("late extend", both.extend(400000));
  await show("unlock", later.unlock());
  await show("exist", redis.exists(k, l));
}

function connect(key) {
  const redlock = newRedlock(0);
  return async () => {
    const lock = await redlock.lock([key, key + ":second"], TTL_MS);
    return () => lock.unlock();
  };
}

run(tour, connect);
