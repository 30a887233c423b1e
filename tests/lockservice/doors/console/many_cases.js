// 100,000 locks. The times are printed, and not judged.
'use strict';
const assert = require('node:assert/strict');

const LOCKS = 100_000;
const nameAt = (at) => `orders/${String(at).padStart(6, '0')}`;
const namesFrom = (first, count) => Array.from({length: count}, (_, at) => nameAt(first + at));

async function timed(what, steps) {
  const began = Date.now();
  await steps();
  console.log(`      ${what}: ${Date.now() - began} ms`);
}

exports.prepare = ({api}) => timed('taking the locks', async () => {
  let next = 0;
  await Promise.all(Array.from({length: 8}, async () => {
    while (next < LOCKS) {
      const names = namesFrom(next, Math.min(64, LOCKS - next));
      next += names.length;
      await api.call('acquire', {names, ttl: '1h', note: 'importer'});
    }
  }));
  await api.queueFor(nameAt(77_777), 'stuck');
});

exports.cases = {
  async 'of 100,000 locks only one page is loaded, and any can be found'({tab, page}) {
    await timed('first page', async () => {
      await tab.go();
      await tab.sees('#locks tbody tr:first-child', nameAt(77_777));
    });
    await tab.sees('#totals', '100,000 held · 1 waiting');
    await tab.sees('.pager', 'The first 50 of 100,000');
    await timed('search for the last', async () => {
      await page.getByRole('searchbox').fill('99999');
      await tab.listsLocks([nameAt(LOCKS - 1)]);
    });
    await timed('search by prefix', async () => {
      await page.getByRole('searchbox').fill('orders/05000*');
      await tab.listsLocks(namesFrom(50_000, 10));
    });
    await tab.go('#/?sort=name');
    await tab.listsLocks(namesFrom(0, 50));
    await timed('next page', async () => {
      await page.getByRole('link', {name: 'Next page'}).click();
      await tab.listsLocks(namesFrom(50, 50));
    });
    const {elements, sizes} = await page.evaluate(() => ({
      elements: document.querySelectorAll('*').length,
      sizes: performance.getEntries().map((entry) => entry.decodedBodySize ?? 0),
    }));
    const bytes = sizes.reduce((sum, size) => sum + size);
    console.log(`      ${elements} elements, ${bytes} bytes loaded`);
    assert.ok(elements < 1500 && Math.max(...sizes) < 30_000 && bytes > 50_000 && bytes < 1_000_000);
  },
};
