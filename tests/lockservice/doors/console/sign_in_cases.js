// A cluster with rules.
'use strict';
const assert = require('node:assert/strict');
const {Api, takeUsualLocks, until, user} = require('./api.js');

const USERS = [
  user('test', {take: [''], break: [''], administer: true}),
  user('platform', {take: ['']}),
  user('ci', {take: ['deploy/', 'db/']}),
  user('jobs', {take: ['jobs/'], break: ['jobs/nightly'], read: ['db/']}),
  user('guest', {read: ['idle/', 'quiet/'], take: ['quiet/mine/']}),
];

async function signIn({tab, page}, token) {
  await tab.focuses('#token');
  await page.getByLabel('Token', {exact: true}).fill(token);
  await tab.press('Enter');
}

exports.size = 3;
exports.rules = {users: USERS};
exports.prepare = ({api, servers}) => takeUsualLocks(servers, (name) => api.as(`of-${name}`));

exports.cases = {
  async 'a link leads through the sign-in, and only the tab keeps the token'({tab, page}) {
    tab.tolerate(/status of 401/);
    await tab.go('#/lock?name=deploy/production');
    await tab.sees('.sentence', 'The cluster is serving locks.');
    await signIn({tab, page}, 'mistyped');
    await tab.sees('[role=alert]', 'The server does not know this token.');
    await tab.inspect('sign-in');
    await signIn({tab, page}, 'of-platform');
    await tab.sees('.holds', 'user ci · via HTTP');
    await tab.sees('#history-state', 'Live');
    assert.equal(await page.getByRole('button', {name: 'Break grant'}).count(), 0);
    await tab.press('l');
    await page.reload();
    await tab.sees('.sentence', 'The cluster is well');
    await tab.sees('#locks', 'leader/scheduler');
    await tab.inspect('overview');
    assert.deepEqual(await page.evaluate(() => [localStorage.length, document.cookie]), [0, '']);
    assert.deepEqual(tab.requests.filter((url) => url.includes('of-platform')), []);
    await page.getByRole('button', {name: 'Sign out'}).click();
    await tab.sees('h1', 'Sign in');
    assert.doesNotMatch(await page.content(), /scheduler/);
  },

  async 'who may read some prefixes sees those, and is offered only what is permitted'({tab, page}) {
    await tab.go();
    await signIn({tab, page}, 'of-jobs');
    await tab.listsLocks(['db/orders/migration']);
    assert.ok(await page.isHidden('#servers'));
    await page.getByRole('combobox').selectOption('jobs/');
    await tab.listsLocks(['jobs/nightly-report', 'jobs/geocoder-quota']);
    await tab.inspect('prefixes');
    await tab.go('#/activity?scope=jobs/');
    await tab.sees('#activity', 'cron on batch-2');
    await tab.go('#/lock?name=jobs/geocoder-quota');
    await tab.sees('.holds', 'worker-3');
    assert.equal(await page.getByRole('button', {name: 'Break grant'}).count(), 0);
    await tab.go('#/lock?name=jobs/nightly-report');
    await tab.sees('button', 'Break…');
    await tab.press('b', ...'hung', 'Enter');
    await tab.sees('#lock-outcome', 'is broken');
    assert.deepEqual(tab.complaints(), []);
    tab.tolerate(/status of 403/);
    await tab.go('#/lock?name=deploy/production');
    await tab.sees('#lock-notice', 'This cannot be read');
  },

  async 'a search covers all prefixes that the user may read, and no others'({tab, page}) {
    await tab.go();
    await signIn({tab, page}, 'of-jobs');
    await tab.listsLocks(['db/orders/migration']);
    await page.getByRole('searchbox').fill('geocoder');
    await tab.listsLocks(['jobs/geocoder-quota']);
    await tab.go('#/?search=o&sort=name');
    await tab.listsLocks(['db/orders/migration', 'jobs/geocoder-quota', 'jobs/nightly-report']);
    await tab.go('#/?search=o&sort=name&after=jobs/geocoder-quota');
    await tab.listsLocks(['jobs/nightly-report']);
    await tab.go('#/?search=d*');
    await tab.listsLocks(['db/orders/migration']);
  },

  async 'the history says who took a lock and who broke it'({tab, page, api, servers, consoles}) {
    for (const address of Object.values(consoles)) {
      const token = await api.as('of-platform').take('jobs/nightly-sync');
      await new Api(address, 'of-jobs')
        .call('break', {name: 'jobs/nightly-sync', token, reason: 'hung', at_once: true});
    }
    await api.as('of-jobs').release('jobs/nightly-sync', await api.as('of-jobs').take('jobs/nightly-sync'));
    await api.as('of-platform').take('jobs/nightly-sync');
    await servers('lockctl', 'break', '--now', '--reason', 'not me [by ci at 10.0.0.1:1]', 'jobs/nightly-sync');
    await tab.go('#/lock?name=jobs/nightly-sync');
    await signIn({tab, page}, 'of-platform');
    await tab.sees('#history tr', /broken.*Reason: not me.*by test at 127\.0\.0\.1:\d+/);
    await tab.sees('#history tr', /granted.*from 127\.0\.0\.1:\d+.*user jobs/);
    const rows = (hasText) => page.locator('#history tr', {hasText}).count();
    assert.equal(await rows(/broken.*Reason: hung after [^[]*by jobs at 127\.0\.0\.1:\d+/), 3);
    assert.equal(await rows(/granted.*user platform/), 4);
    await tab.inspect('history');
  },

  async 'the page of a lease lists those of its keys that the user may read'({tab, page, api}) {
    const {ID: lease} = await api.etcd('lease/grant', {TTL: 3600});
    for (const key of ['db/primary', 'secret/peer']) {
      await api.etcd('kv/put', {key: btoa(key), value: btoa('up'), lease});
    }
    await tab.go('#/keys?prefix=db/');
    await signIn({tab, page}, 'of-jobs');
    await page.locator('#keys td.lease a').click();
    await tab.lists('#session-keys th .name', ['db/primary']);
    await tab.sees('#session-keys tr', /db\/primary.*up/);
    await tab.inspect('lease');
  },

  async 'the empty page shows how to take a lock only to those who may'({tab, page}) {
    await tab.go();
    await signIn({tab, page}, 'of-guest');
    await tab.sees('.welcome', 'Locks appear here when they are taken.');
    assert.equal(await page.locator('.welcome pre').count(), 0);
    await page.getByRole('combobox').selectOption('quiet/');
    await tab.sees('.welcome', 'name=quiet/mine/hello');
  },

  async 'nothing that a former user has read is left for the next one'({tab, page, servers}) {
    tab.tolerate(/status of 40[13]/);
    await servers('change_rules', {users: [...USERS, user('admin', {administer: true})]});
    await tab.go('#/lock?name=leader/scheduler');
    await until(() => new Api(tab.address, 'of-admin').call('whoami').catch(() => false), 'the new rules');
    await signIn({tab, page}, 'of-admin');
    await tab.sees('#history', 'scheduler-1:9000');
    await tab.press('a');
    await tab.sees('#activity', 'scheduler-1:9000');
    await tab.press('l');
    await tab.sees('#locks', 'leader/scheduler');
    await tab.sees('#servers', 'n2');
    await servers('change_rules', {users: USERS});
    await tab.sees('#sign-in', 'no longer accepts your token');
    await page.route(/v1\/locks\?/, () => {});  // the first answer never comes
    await signIn({tab, page}, 'of-guest');
    await tab.sees('#account', 'guest');
    assert.doesNotMatch(await page.content(), /scheduler|deploy|\bn2\b/);
    await tab.sees('#locks', 'Loading…');
  },

  async 'a token that is withdrawn leads back to the sign-in'({tab, page, servers}) {
    tab.tolerate(/status of 40[13]/);
    await tab.go();
    await signIn({tab, page}, 'of-platform');
    await tab.sees('#locks', 'leader/scheduler');
    await servers('change_rules', {anonymous: {read: ['search/']}, users: USERS.slice(0, 1)});
    await tab.sees('#sign-in', 'no longer accepts your token');
    await page.reload();
    await tab.listsLocks(['search/index']);
    await page.getByRole('link', {name: 'Sign in'}).click();
    await signIn({tab, page}, 'of-test');
    await tab.sees('#locks', 'leader/scheduler');
  },
};
