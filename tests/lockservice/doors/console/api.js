// The clients whose locks the console shows.
'use strict';
const assert = require('node:assert/strict');
const {createHash} = require('node:crypto');
const {setTimeout: pause} = require('node:timers/promises');

const PATIENCE_MS = Number(process.env.CONSOLE_PATIENCE_MS ?? 90_000);

// The first true value of `condition`.
async function until(condition, what) {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    const value = await condition();
    if (value) return value;
    assert.ok(Date.now() < deadline, `waited in vain for ${what}`);
    await pause(25);
  }
}

// For the access rules. The user's token is "of-" and the name.
const user = (name, rights) =>
  ({name, tokens: [`sha256:${createHash('sha256').update(`of-${name}`).digest('hex')}`], ...rights});

class Api {
  constructor(address, token, waits = new AbortController()) {
    Object.assign(this, {address, token, waits});
  }

  as(token) {
    return new Api(this.address, token, this.waits);
  }

  async call(path, body, signal) {
    const headers = {'content-type': 'application/json', ...(this.token && {authorization: `Bearer ${this.token}`})};
    const response = await fetch(`${this.address}api/v1/${path}`,
      {method: body ? 'POST' : 'GET', headers, body: body && JSON.stringify(body), signal});
    const answer = await response.json();
    assert.ok(response.ok, `${path}: ${JSON.stringify(answer)}`);
    return answer;
  }

  async etcd(path, body) {
    const headers = {...(this.token && {authorization: this.token})};
    const response = await fetch(`${this.address}v3/${path}`, {method: 'POST', headers, body: JSON.stringify(body)});
    const answer = await response.json();
    assert.ok(response.ok, `${path}: ${JSON.stringify(answer)}`);
    return answer;
  }

  lock(name) {
    return this.call(`lock?name=${encodeURIComponent(name)}`);
  }

  // Gives the token.
  async take(name, options = {}) {
    return (await this.call('acquire', {name, ttl: '1h', ...options})).token;
  }

  release(name, token) {
    return this.call('release', {name, token});
  }

  // Returns when the request stands in the queue.
  async queueFor(name, note) {
    this.call('acquire', {name, note, ttl: '1h', wait: '1h'}, this.waits.signal).catch(() => {});
    await until(async () => (await this.lock(name)).waiters.some((one) => one.note === note), `${note} to wait`);
  }

  hangUp() {
    this.waits.abort();
  }
}

// A day's work in a small cluster. `as` gives the client for a user.
async function takeUsualLocks(servers, as) {
  await as('platform').take('leader/scheduler', {note: 'scheduler-1:9000'});
  await as('ci').take('deploy/production', {note: 'release 2.14.0, pipeline 8812', ttl: '15m'});
  await servers('lockctl', 'acquire', '--ttl', '1h', '--note', 'add index orders_by_day', 'db/orders/migration');
  await as('jobs').take('jobs/nightly-report', {note: 'cron on batch-2'});
  for (const worker of [1, 2, 3]) await as('jobs').take('jobs/geocoder-quota', {note: `worker-${worker}`, limit: 8});
  for (const host of [1, 2]) {
    await as('platform').take('search/index', {note: `snapshot on search-${host}`, mode: 'shared'});
  }
  for (const patch of [1, 2, 3]) {
    await as('ci').queueFor('deploy/production', `release 2.14.${patch}, pipeline ${8812 + 3 * patch}`);
  }
  await as('ci').queueFor('db/orders/migration', 'drop column legacy_id');
}

module.exports = {Api, PATIENCE_MS, takeUsualLocks, until, user};
