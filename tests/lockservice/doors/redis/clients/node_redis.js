// node-redis without a lock library.
"use strict";
const { randomUUID } = require("node:crypto");
const { createClient } = require("redis");
const { RELEASE, TTL_MS, address, run, show } = require("./run.js");

const newClient = (options) => createClient({ socket: address, ...options }).on("error", () => {}).connect();
const take = (redis, key, value, ttl) =>
  redis.set(key, value, { condition: "NX", expiration: { type: "PX", value: ttl } });
const release = (redis, key, value) => redis.eval(RELEASE, { keys: [key], arguments: [value] });

async function tour(k, l) {
  const [one, other] = [await newClient({ name: "tour" }), await newClient({ RESP: 2 })];
  await show("set", take(one, k, "a", 200000));
  await show("set again", Promise.all([take(one, k, "b", 200000), take(other, k, "b", 200000)]));
  await show("in database 1", take(await newClient({ database: 1 }), k, "b", 200000));
  await show("at once", Promise.all([one.get(k), release(one, k, "b"), release(one, k, "a"), one.get(k)]));
  const sha1 = await show("load", one.scriptLoad(RELEASE));
  await show("without a TTL", Promise.all([one.setNX(l, "c"), one.ttl(l), one.expire(l, 200)]));
  await show("by its hash", one.evalSha(sha1, { keys: [l], arguments: ["c"] }));
  await show("wrong", take(one, k, "a", 0));
}

async function connect(key) {
  const redis = await newClient();
  return async () => {
    const value = randomUUID();
    return (await take(redis, key, value, TTL_MS)) && (() => release(redis, key, value));
  };
}

run(tour, connect);
