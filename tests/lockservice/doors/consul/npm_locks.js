// Stories with the Lock of npm's consul, for npm_test: node npm_locks.js PORT STORY
'use strict';

const assert = require('assert');
const { once } = require('events');
const { setTimeout: sleep } = require('timers/promises');

const consul = require('consul')({ host: '127.0.0.1', port: process.argv[2], promisify: true });

const newSession = async () => (await consul.session.create({ ttl: '1800s' })).ID;
const newLock = (key, session) => consul.lock({ key, session, value: 'v', lockretrytime: '10ms' });

async function acquired(lock) {
  lock.acquire();
  await once(lock, 'acquire');
  return lock;
}

// Tells the test that it may act, and waits until it has.
async function letTheTestAct() {
  console.log('ready');
  await once(process.stdin, 'data');
}

async function handover() {
  const events = [];
  const [first, second] = [newLock('handover', { ttl: '1800s' }), newLock('handover', { ttl: '1800s' })];
  for (const event of ['acquire', 'release', 'end']) first.on(event, () => events.push(event));
  await acquired(first);
  const waiter = acquired(second);
  const [{ leader }] = await once(second, 'retry');
  assert.strictEqual((await consul.session.get(leader)).Name, 'Consul API Lock');
  first.release();
  await Promise.all([once(first, 'end'), waiter]);
  assert.deepStrictEqual(events, ['acquire', 'release', 'end']);
  assert.notStrictEqual((await consul.kv.get('handover')).Session, leader);
}

async function destroyed() {
  const session = await newSession();
  const lock = await acquired(newLock('destroyed', session));
  await Promise.all([once(lock, 'release'), consul.session.destroy(session)]);
}

async function broken() {
  const lock = await acquired(newLock('broken', await newSession()));
  await Promise.all([once(lock, 'release'), letTheTestAct()]);
}

async function failover() {
  let holders = 0;
  let grants = 0;
  // A release stores its flags, and the library takes no key for a lock that has others than these.
  const flags = '3304740253564472344';
  const release = session => consul.kv.set({ key: 'busy', value: '', flags, release: session });
  const takeTurn = session => new Promise(resolve => {
    const lock = newLock('busy', session);
    lock.on('error', () => {});
    lock.on('end', resolve);
    // An acquire whose answer was lost has left the key to this session.
    lock.on('retry', ({ leader }) => leader === session && lock.release());
    lock.on('acquire', async () => {
      assert.strictEqual(++holders, 1);
      ++grants;
      await sleep(5);
      --holders;
      lock.release();
    });
    lock.acquire();
  });
  const work = async session => {
    for (;;) {
      await takeTurn(session);
      while (await release(session).then(() => false, () => true)) await sleep(20);
    }
  };
  const furtherGrants = async () => {
    for (const goal = grants + 10; grants < goal;) await sleep(10);
  };
  (await Promise.all([1, 2, 3, 4].map(newSession))).forEach(work);
  await furtherGrants();
  await letTheTestAct();
  await furtherGrants();
}

({ handover, destroyed, broken, failover })[process.argv[3]]().then(() => {
  console.log('done');
  process.exit(0);
});
