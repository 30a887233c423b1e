// MurLock, in an application of NestJS.
"use strict";
const { randomUUID } = require("node:crypto");
const { NestFactory } = require("@nestjs/core");
const { MurLockModule, MurLockService } = require("murlock");
const { TTL_MS, address, newIoredis, run, show } = require("./run.js");

async function newService(maxAttempts) {
  const module = MurLockModule.forRoot({ redisOptions: { socket: address }, wait: 10, maxAttempts });
  return (await NestFactory.createApplicationContext(module, { logger: false })).get(MurLockService);
}

async function tour(k) {
  const [one, patient, redis] = [await newService(1), await newService(1000), newIoredis()];
  await show("lock", one.lock(k, 200000, "a"));
  await show("lock as another", one.lock(k, 200000, "b"));
  await show("lock again", one.lock(k, 1, "a"));
  await show("left", redis.ttl(k).then((left) => 100 < left && left <= 200));
  await show("unlock as another", one.unlock(k, "b"));
  await show("unlock", one.unlock(k, "a"));
  await show("lock for a moment", one.lock(k, 300, "a"));
  await show("run after expiry", patient.runWithLock(k, 200000, () => show("late unlock", one.unlock(k, "a"))));
  await show("exists", redis.exists(k));
}

async function connect(key) {
  const service = await newService(1);
  return async () => {
    const id = randomUUID();
    return (await service.lock(key, TTL_MS, id)) && (() => service.unlock(key, id));
  };
}

run(tour, connect);
