// The page keeps up with the cluster, and leaves its reader alone.
'use strict';
const assert = require('node:assert/strict');
const {until} = require('./api.js');

const namesOf = (prefix, count) => Array.from({length: count}, (_, at) => `${prefix}${String(at).padStart(2, '0')}`);

const setHidden = (page, value) => page.evaluate((hidden) => {
  Object.defineProperty(document, 'hidden', {value: hidden, configurable: true});
  document.dispatchEvent(new Event('visibilitychange'));
}, value);

exports.prepare = ({api}) => api.call('acquire', {names: namesOf('shard/', 40), ttl: '1h', note: 'rebalancer'});

exports.cases = {
  async 'new data leaves the focus, the selection and the scroll position alone'({tab, page, api}) {
    const token = await api.take('shard/last');
    await tab.go();
    await page.getByRole('link', {name: 'shard/last'}).focus();
    await page.locator('tr', {hasText: 'shard/30'}).locator('.note').evaluate((note) => {
      getSelection().selectAllChildren(note);
    });
    await page.getByRole('link', {name: 'shard/last'}).evaluate((link) => link.focus());
    // When the verdict above grows, the browser changes scrollY by whole pixels to keep the list in its place.
    const place = () => page.evaluate(() => [document.getElementById('locks').getBoundingClientRect().top,
      document.activeElement.textContent, String(getSelection())]);
    const [first] = await place();
    const isUndisturbed = async () => {
      const [top, ...inUse] = await place();
      assert.ok(top < 0 && Math.abs(top - first) <= 2, `the list has moved from ${first} to ${top}`);
      assert.deepEqual(inUse, ['shard/last', 'rebalancer']);
    };
    await isUndisturbed();
    await api.release('shard/last', token);
    await api.queueFor('shard/30', 'moves it to the top');
    await tab.sees('#locks tbody tr:first-child', 'shard/30');
    await tab.sees('tr[data-gone]', 'shard/last');
    await isUndisturbed();
    tab.tolerate(/ERR_FAILED/);
    await page.route('**/api/v1/cluster*', (route) => route.abort());
    await tab.sees('#findings', 'has lost its server');
    await isUndisturbed();
  },

  async 'the activity is live, and holds new events back while it is read'({tab, page, api}) {
    await tab.go('#/activity');
    await tab.sees('#activity-state', 'Live');
    await api.release('jobs/export', await api.take('jobs/export', {note: 'cron on batch-1'}));
    await tab.sees('#activity tbody tr:first-child', /released.*jobs\/export/);
    await tab.inspect('activity');
    await tab.press('j');
    await api.take('jobs/import');
    await tab.sees('button', 'Show new events');
    await tab.focuses('#activity tbody tr:first-child a', 'jobs/export');
    await page.getByRole('button', {name: 'Show new events'}).click();
    await tab.sees('#activity tbody tr:first-child', 'jobs/import');
    await page.getByRole('searchbox').fill('jobs/e');
    await tab.lists('#activity .badge', ['released', 'granted']);
  },

  async 'a storm of events is sampled, and older ones have pages'({tab, page, api}) {
    await tab.go('#/activity?prefix=storm/');
    await tab.sees('#activity-state', 'Live');
    const names = namesOf('storm/', 64);
    await until(async () => {
      await Promise.all([1, 2, 3, 4].map(async () =>
        api.call('release', {names, token: (await api.call('acquire', {names, mode: 'shared'})).token})));
      return /Very busy/.test(await page.textContent('#activity-state'));
    }, 'a storm');
    await api.take('storm/over');
    await tab.sees('#activity tbody tr:first-child', 'storm/over');
    assert.equal(await page.locator('#activity tbody tr').count(), 100);
    const last = await page.locator('#activity tbody tr').last().getAttribute('data-key');
    await page.getByRole('link', {name: 'Older events'}).click();
    await tab.sees('#activity-state', 'Older events');
    assert.equal(tab.hash(), `#/activity?prefix=storm/&before=${last}`);
    assert.equal(await page.locator(`#activity tr[data-key="${last}"]`).count(), 0);
  },

  async 'a hidden tab asks nothing, and catches up'({tab, page, api}) {
    await page.clock.install();
    await tab.go('#/lock?name=unseen');
    await tab.sees('#history-state', 'Live');
    await tab.sees('#lock-summary', 'Free');
    const streamEnds = page.waitForEvent('requestfailed', (request) => request.url().includes('/watch'));
    await setHidden(page, true);
    await streamEnds;
    await page.evaluate(() => {
      const {fetch} = window;
      window.fetches = 0;
      window.fetch = (...given) => ++window.fetches && fetch(...given);
    });
    await api.take('unseen', {note: 'meanwhile'});
    await page.clock.runFor(4000);
    assert.equal(await page.evaluate(() => window.fetches), 0);
    await setHidden(page, false);
    await tab.sees('.holds', 'meanwhile');
    await tab.sees('#history', 'meanwhile');
  },
};
