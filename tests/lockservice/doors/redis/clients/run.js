// What the clients in JavaScript have in common. touring.py says what they do.
"use strict";
const { writeSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");

const [mode, port, key] = process.argv.slice(-3);
const now = () => Number(process.hrtime.bigint()) / 1e9;
const print = (...words) => writeSync(1, words.join(" ") + "\n");

exports.TTL_MS = 2000;
exports.address = { host: "127.0.0.1", port: Number(port) };
exports.RELEASE =
  "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

exports.newIoredis = (options) => {
  const Redis = require("ioredis");
  return new Redis({ ...exports.address, ...options }).on("error", () => {});
};

// Prints what a call answers, or the kind of its error. Objects are the library's own business.
exports.show = async (what, promise) => {
  try {
    const value = await promise;
    const isPlain = value === null || Array.isArray(value) || typeof value !== "object";
    print(what, isPlain ? JSON.stringify(value) : "done");
    return value;
  } catch (error) {
    print(what, "fails with", error.name);
    return undefined;
  }
};

// `attempt` tries once, and gives what frees the lock, or nothing.
async function contend(worker, attempt) {
  for (;;) {
    const asked = now();
    const release = await attempt().catch(() => null);
    if (release) {
      const entered = now();
      await sleep(50);
      print(worker, asked, entered, now());
      await release().catch(() => {});
    }
    await sleep(20 + 80 * Math.random());
  }
}

exports.run = async (tour, connect) => {
  if (mode === "tour") {
    await tour(key + "k", key + "l");
    process.exit(0);
  }
  await Promise.all([0, 1, 2].map(async (worker) => contend(worker, await connect(key))));
};
