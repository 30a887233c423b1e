// The page of the keys, and a lock's page with terms and with the contenders of a recipe.
'use strict';
const assert = require('node:assert/strict');

const NAMES = '#keys:not([aria-busy=true]) th .name';
const MANY = Array.from({length: 60}, (_, at) => `many/${100 + at}`);

// Has the server answer `keys` with these, which only the clients of recipes can make.
function fakeKeys(page, keysOf) {
  const usual = {kind: 'plain', value: '', version: 20, created_revision: 5, modified_revision: 5};
  return page.route(/v1\/keys\?/, (route) => {
    const keys = keysOf(new URL(route.request().url()).searchParams).map((key) => ({...usual, ...key}));
    return route.fulfill({json: {keys, more: false, read: {consistency: 'linearizable', index: 20}}});
  });
}

exports.cases = {
  async 'keys are found by their prefix, and follow changes'({tab, page, api, servers}) {
    await servers('lockctl', 'value', 'set', 'config/colour', 'blue');
    await api.call('put', {name: 'config/bytes', value_hex: 'ff'.repeat(300)});
    await api.call('add', {name: 'stock', amount: 7});
    await tab.go();
    await tab.sees('h3', 'No lock is held');
    await tab.press('v');
    await tab.lists(NAMES, ['config/bytes', 'config/colour', 'stock']);
    await tab.sees('#keys tr', /config\/bytes.*hex ffff/);
    await tab.inspect('keys');
    await page.getByRole('searchbox').fill('config/c');
    await tab.lists(NAMES, ['config/colour']);
    assert.equal(tab.hash(), '#/keys?prefix=config/c');
    await api.call('put', {name: 'config/colour', value: 'green'});
    await tab.sees('#keys tr', /green.*created \d+/);
    await page.getByRole('link', {name: 'ZooKeeper tree'}).click();
    await tab.sees('#keys', 'There are no such keys.');
  },

  async 'keys come in pages'({tab, page, api}) {
    await api.call('transact', {writes: MANY.map((name) => ({op: 'add', name}))});
    await tab.go('#/keys?prefix=many/');
    await tab.lists(NAMES, MANY.slice(0, 50));
    await page.getByRole('link', {name: 'Next page'}).click();
    await tab.lists(NAMES, MANY.slice(50));
    await page.getByRole('link', {name: 'First page'}).click();
    await tab.lists(NAMES, MANY.slice(0, 50));
  },

  async 'a placeholder is marked, and a claim links to its lock and its lease'({tab, page}) {
    const claim = {lock: 'jobs', mode: 'etcd_recipe'};
    await fakeKeys(page, () => [{name: 'jobs/a', session: 13, token: 7, waits: true, ...claim},
      {name: `jobs/${'w'.repeat(300)}`, kind: 'placeholder', ...claim}]);
    await tab.go('#/keys');
    await tab.sees('#keys tr', /jobs\/a.*etcd recipe · waits/);
    await tab.lists('#keys .badge', ['placeholder']);
    await tab.inspect('claims');
    assert.equal(await page.getAttribute('#keys td.lease a', 'href'), '#/session?id=13');
    await page.locator('#keys td.claim a').first().click();
    await tab.sees('#lock-summary', 'Free');
    assert.equal(tab.hash(), '#/lock?name=jobs');
    await tab.sees('#back', '← Keys');
  },

  async 'the tree is shown one level at a time'({tab, page}) {
    const levels = {'/': [{name: '/app', children: 1}], '/app/': [{name: '/app/one', children: 0}]};
    await fakeKeys(page, (query) => levels[query.get('prefix')]);
    await tab.go('#/keys?space=tree');
    await page.getByRole('link', {name: '1 child'}).click();
    await tab.lists(NAMES, ['/app/one']);
    assert.equal(tab.hash(), '#/keys?space=tree&prefix=/app/');
  },

  async 'a hold shows its terms'({tab, page, api}) {
    await api.take('bounded', {lock_delay: '5s', max_hold: '2h'});
    await tab.go('#/lock?name=bounded');
    await tab.lists('.holds .terms', ['lock-delay 5 s · max-hold 2 h']);
    await page.locator('.holds').getByRole('link', {name: 'session'}).click();
    await tab.lists('#session .terms', ['lock-delay 5 s · max-hold 2 h']);
  },

  async 'a known recipe has a holder and a queue'({tab, api}) {
    for (const note of ['ann', 'bob']) {
      const {ID: lease} = await api.etcd('lease/grant', {TTL: 3600});
      const key = btoa(`mutex/${BigInt(lease).toString(16)}`);
      await api.etcd('kv/txn', {compare: [{key, target: 'CREATE', create_revision: 0}],
        success: [{request_put: {key, lease, value: btoa(note)}}]});
    }
    await tab.go('#/lock?name=mutex');
    await tab.sees('#lock-summary', /Held for .* 1 client is waiting/);
    await tab.lists('.holds .note', ['ann']);
    await tab.lists('.queue .note', ['bob']);
    await tab.go('#/keys?prefix=mutex/');
    await tab.sees('#keys tr', /ann.*etcd recipe · token/);
    await tab.sees('#keys tr', /bob.*etcd recipe · waits/);
  },

  // Shared holds stand in for the contenders, so that the break is a real one.
  async 'contenders stand in line, and a break hits one of them'({tab, page, api}) {
    const tokens = [];
    for (const note of ['ann', 'bob', 'eve']) tokens.push(await api.take('line', {note, mode: 'shared'}));
    const json = await api.lock('line');
    for (const hold of json.holders) hold.mode = 'zookeeper_recipe';
    json.unknown_recipe = true;
    await page.route(/v1\/lock\?/, (route) => route.fulfill({json}));
    await tab.go('#/lock?name=line');
    await tab.sees('#lock-summary', /An unknown recipe has 3 contenders in line, the first for/);
    await tab.lists('.holds .line', ['first in line', 'behind 1 other', 'behind 2 others']);
    await tab.inspect('contenders');
    await page.getByRole('button', {name: `Break grant ${tokens[1]}`}).click();
    await tab.sees('dialog', 'Other contenders keep their places');
    await page.getByLabel('Reason').fill('hung');
    await tab.press('Enter');
    await tab.sees('#lock-outcome', `Grant ${tokens[1]} is broken.`);
    assert.deepEqual((await api.lock('line')).holders.map((hold) => hold.state), ['held', 'broken', 'held']);
  },
};
