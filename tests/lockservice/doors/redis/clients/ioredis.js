// ioredis without a lock library.
"use strict";
const { randomUUID } = require("node:crypto");
const { RELEASE, TTL_MS, newIoredis, run, show } = require("./run.js");

function newClient(options) {
  const redis = newIoredis(options);
  redis.defineCommand("release", { numberOfKeys: 1, lua: RELEASE });
  return redis;
}

async function tour(k, l) {
  const [one, other] = [newClient({ connectionName: "tour" }), newClient()];
  await show("set", one.set(k, "a", "PX", 200000, "NX"));
  await show("set again", other.set(k, "b", "PX", 200000, "NX"));
  await show("in database 1", newClient({ db: 1 }).set(k, "b", "EX", 200, "NX"));
  await show("at once", Promise.all([other.get(k), other.release(k, "b"), other.release(k, "a"), other.get(k)]));
  await show("pipeline", one.pipeline().setnx(l, "c").pexpire(l, 200000).release(l, "c").pttl(l).exec());
  await show("wrong", one.set(k, "a", "PX", 0, "NX"));
  await show("quit", one.quit());
}

function connect(key) {
  const redis = newClient();
  return async () => {
    const value = randomUUID();
    return (await redis.set(key, value, "PX", TTL_MS, "NX")) && (() => redis.release(key, value));
  };
}

run(tour, connect);
