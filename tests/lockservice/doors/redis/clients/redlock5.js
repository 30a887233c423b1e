// redlock 5 or its successor @sesamecare-oss/redlock, as the first argument says; on ioredis.
"use strict";
const library = require(process.argv[2]);
const { TTL_MS, newIoredis, run, show } = require("./run.js");

const Redlock = library.Redlock ?? library.default;
const newRedlock = (settings) =>
  new Redlock([newIoredis()], { retryCount: 0, retryDelay: 30, retryJitter: 10, ...settings });

async function tour(k, l) {
  const [one, other, patient] = [newRedlock(), newRedlock(), newRedlock({ retryCount: -1 })];
  const redis = newIoredis();
  const first = await show("acquire two", one.acquire([k, l], 200000));
  await show("acquire one of them", other.acquire([l], 200000));
  const both = await show("extend", first.extend(400000));
  await show("left", redis.ttl(l).then((left) => 300 < left && left <= 400));
  await show("in database 2, which only the successor knows", newRedlock({ db: 2 }).acquire([k], 200000));
  await show("exists there", newIoredis({ db: 2 }).exists(k));
  await show("release", both.release());
  await show("release again", both.release());
  const short = await show("acquire for a moment", patient.acquire([k], 300));
  await show("use after expiry", patient.using([k, l], 200000, () => redis.exists(k, l)));
  await show("late release", one.release(short));
  await show("exist", redis.exists(k, l));
}

function connect(key) {
  const redlock = newRedlock();
  return async () => {
    const lock = await redlock.acquire([key], TTL_MS);
    return () => lock.release();
  };
}

run(tour, connect);
