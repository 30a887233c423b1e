// ioredis through Sentinel or as a client of a cluster. programs.py says what the arguments mean.
"use strict";
const assert = require("node:assert");
const { once } = require("node:events");
const { readFileSync, writeSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const Redis = require("ioredis");
const { RELEASE, show } = require("../clients/run.js");

const [mode, kind, addresses, prefix, copy] = process.argv.slice(2);
const { MASTER = "mymaster", PASSWORD: password, CA_FILE } = process.env;
const TTL_MS = 600000;
const EXTEND =
  "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0";
const say = (...words) => writeSync(1, words.join(" ") + "\n");

function connect(options) {
  const servers = addresses.split(",").map((each) => each.split(":")).map(([host, port]) => ({ host, port: +port }));
  const tls = CA_FILE && { ca: readFileSync(CA_FILE) };
  const redis = kind === "cluster"
    ? new Redis.Cluster(servers, { redisOptions: { password, tls } })
    : new Redis({ sentinels: servers, name: MASTER, password, tls, sentinelTLS: tls,
                  enableTLSForSentinelMode: Boolean(tls), ...options });
  redis.defineCommand("release", { numberOfKeys: 1, lua: RELEASE });
  redis.defineCommand("extend", { numberOfKeys: 1, lua: EXTEND });
  return redis.on("error", () => {});
}

async function tour() {
  const [one, other, k, l] = [connect(), connect(), prefix + "lock", prefix + "plain"];
  await show("take", one.set(k, "a", "PX", 100000, "NX"));
  await show("the rival tries", other.set(k, "b", "PX", 100000, "NX"));
  await show("value", other.get(k));
  await show("extend", one.extend(k, "a", 200000));
  await show("hundreds of seconds left", other.ttl(k).then((seconds) => Math.round(seconds / 100)));
  await show("the rival extends", other.extend(k, "b", 200000));
  await show("the rival releases", other.release(k, "b"));
  await show("release", one.release(k, "a"));
  await show("the rival tries again", other.set(k, "b", "PX", 100000, "NX"));
  await show("the former holder releases", one.release(k, "a"));
  await show("pipeline", one.pipeline().setnx(l, "c").pexpire(l, 100000).release(l, "c").pttl(l).exec());
  await show("transaction", one.multi().set(l, "d", "EX", 100, "NX").get(l).exec());
  await show("delete", one.del(l));
}

async function follow() {
  const redis = connect({ failoverDetector: true });
  assert.equal(await redis.set(prefix + "held", "a", "PX", TTL_MS, "NX"), "OK");
  const first = await redis.cluster("MYID");
  say("ready");
  await once(process.stdin, "data");
  while ((await redis.cluster("MYID").catch(() => first)) === first) await sleep(20);
  assert.equal(await redis.release(prefix + "held", "a"), 1);
  say("done");
}

async function hold(redis, worker, lock, value) {
  say("took", worker, lock);
  try {
    if (await redis.set(prefix + value, value, "PX", TTL_MS, "NX")) say("keeps", worker, prefix + value);
    await sleep(20);
    if ((await redis.extend(lock, value, TTL_MS)) !== 1) say("lost", worker, lock);
  } finally {
    say("leaves", worker, lock);
  }
}

async function contend(redis, worker) {
  for (let number = 0; ; number++) {
    const [lock, value] = [prefix + Math.floor(8 * Math.random()), `${worker}-${number}`];
    await redis.set(lock, value, "PX", TTL_MS, "NX")
      .then((isTaken) => isTaken && hold(redis, worker, lock, value))
      .catch(() => {});
    while ((await redis.release(lock, value).catch(() => null)) === null) await sleep(50);
    await sleep(5);
  }
}

function work() {
  const redis = connect();
  return Promise.all([0, 1, 2, 3].map((number) => contend(redis, copy + number)));
}

({ tour, follow, work })[mode]().then(() => process.exit(0));
