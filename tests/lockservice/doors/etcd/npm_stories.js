// Stories with npm's etcd3, for npm_test: node npm_stories.js ENDPOINTS STORY
'use strict';

const assert = require('assert');
const { once } = require('events');
const { setTimeout: sleep } = require('timers/promises');
const { Etcd3, EtcdLockFailedError, isRecoverableError } = require('etcd3');

const TTL_S = 1800;
const client = new Etcd3({ hosts: process.argv[2].split(',') });
const acquire = (name) => client.lock(name).ttl(TTL_S).acquire();

async function until(condition) {
  while (!(await condition())) await sleep(20);
}

async function letTheTestAct(...words) {
  console.log('ready', ...words);
  await once(process.stdin, 'data');
}

async function lock() {
  const mine = await acquire('one');
  await assert.rejects(acquire('one'), EtcdLockFailedError);
  assert.strictEqual((await client.get('one').exec()).kvs[0].lease, await mine.leaseId());
  await mine.release();
  assert.strictEqual(await client.lock('one').do(() => 'held'), 'held');
  assert.strictEqual(await client.get('one'), null);
}

async function election() {
  const office = client.election('office', TTL_S);
  const first = office.campaign('one');
  await first.wait();
  const observer = await office.observe();
  await until(() => observer.leader() === 'one');
  const second = office.campaign('two');
  let isSecondElected = false;
  second.on('elected', () => { isSecondElected = true; });
  await until(async () => (await client.getAll().prefix('election/office/').count()) === 2);
  await first.proclaim('one again');
  await until(() => observer.leader() === 'one again');
  assert.strictEqual(isSecondElected, false);
  await first.resign();
  await until(() => isSecondElected && observer.leader() === 'two');
}

async function stm() {
  const increment = () => client.stm({ retries: 100 }).transact(async (tx) => {
    const [a, b] = [await tx.get('stm/a').number(), await tx.get('stm/b').number()];
    assert.strictEqual(a, b);
    await tx.put('stm/a').value(a + 1);
    await tx.put('stm/b').value(b + 1);
  });
  await Promise.all(Array.from({ length: 6 }, increment));
  assert.deepStrictEqual(await client.getAll().prefix('stm/').numbers(), { 'stm/a': 6, 'stm/b': 6 });
}

async function fenced() {
  await acquire('fenced');
  await letTheTestAct('fenced', (await client.get('fenced').exec()).kvs[0].create_revision);
}

// The client goes on trying the dead server now and then, and hands some of those errors to its caller.
async function repeated(call) {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!isRecoverableError(error) && !error.isBrokenCircuitError) {
        throw error;
      }
      await sleep(20);
    }
  }
}

async function failover() {
  const mine = await acquire('kept');
  const lease = await mine.leaseId();
  const deleted = once(await client.watch().key('kept').create(), 'delete');
  await letTheTestAct();
  await assert.rejects(repeated(() => acquire('kept')), EtcdLockFailedError);
  await repeated(() => client.leaseClient.leaseRevoke({ ID: lease }));
  await deleted;
  await repeated(() => acquire('kept'));
}

({ lock, election, stm, fenced, failover })[process.argv[3]]().then(() => {
  console.log('done');
  process.exit(0);
});
