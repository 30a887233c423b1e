// Finding locks, looking at one, and breaking it. The cases build on each other's locks.
'use strict';
const assert = require('node:assert/strict');
const {execFileSync} = require('node:child_process');
const {takeUsualLocks} = require('./api.js');

const STUCK_FIRST = ['deploy/production', 'db/orders/migration', 'leader/scheduler', 'jobs/nightly-report',
  'jobs/geocoder-quota', 'search/index'];

exports.cases = {
  async 'files have types, tags and a strict policy'({consoles}) {
    const get = (path, options) => fetch(consoles.n1 + path, {redirect: 'manual', ...options});
    const types = {'': 'text/html', 'console/js/main.js': 'text/javascript', 'console/css/base.css': 'text/css',
      'console/icon.svg': 'image/svg+xml'};
    for (const [path, type] of Object.entries(types)) {
      const {headers} = await get(path);
      assert.equal(headers.get('content-type').split(';')[0], type);
      assert.match(headers.get('content-security-policy'), /default-src 'none'/);
      assert.doesNotMatch(headers.get('content-security-policy'), /unsafe/);
      assert.equal((await get(path, {headers: {'if-none-match': headers.get('etag')}})).status, 304);
      assert.equal((await get(path, {headers: {'if-none-match': '"older"'}})).status, 200);
    }
    assert.equal((await get('console/')).headers.get('location'), '../');
    assert.equal((await get('console/screenshot.png')).status, 404);
    assert.equal((await get('', {method: 'POST'})).status, 405);
  },

  async 'the empty page shows commands that take a first lock'({tab, page, api}) {
    await tab.go();
    await tab.sees('h3', 'No lock is held');
    await tab.sees('pre', '--endpoints');
    await tab.inspect('empty');
    const [curl, lockctl] = await page.locator('.welcome pre').allTextContents();
    const env = {PATH: `${process.env.QUORATE_BIN}:${process.env.PATH}`};
    const shell = (line) => execFileSync('sh', ['-c', line], {env, stdio: 'pipe'});
    shell(lockctl.replace('sleep 60', 'true'));
    const {token} = JSON.parse(shell(curl));
    await tab.listsLocks(['hello']);
    await api.release('hello', token);
  },

  async 'locks with waiters come first, and then the oldest'({tab, page, api, servers}) {
    await takeUsualLocks(servers, () => api);
    await tab.go();
    await tab.listsLocks(STUCK_FIRST);
    const {token} = (await api.lock('deploy/production')).holders[0];
    await tab.sees('tr', new RegExp(`production.*exclusive.*release 2.14.0.*via HTTP.* s since .*3 waiting${token}$`));
    await tab.sees('tr', /migration.*add index.*native client.*1 waiting/);
    await tab.sees('tr', /geocoder-quota.*3 of 8 permits/);
    await tab.sees('tr', /search\/index.*shared × 2/);
    await tab.sees('#totals', '6 held · 4 waiting');
    await page.getByRole('link', {name: 'Longest held'}).click();
    await tab.listsLocks(['leader/scheduler', ...STUCK_FIRST.filter((name) => name !== 'leader/scheduler')]);
  },

  async 'a search has an address, and back returns to it'({tab, page}) {
    await tab.go('#/?search=PIPELINE');
    await tab.listsLocks(['deploy/production']);
    await page.getByRole('searchbox').fill('jobs/*');
    await tab.listsLocks(['jobs/nightly-report', 'jobs/geocoder-quota']);
    await page.getByText('cron on batch-2').click();
    await tab.sees('h1', 'jobs/nightly-report');
    assert.equal(tab.hash(), '#/lock?name=jobs/nightly-report');
    await page.goBack();
    await tab.focuses('a', 'jobs/nightly-report');
    assert.equal(await page.getByRole('searchbox').inputValue(), 'jobs/*');
    await page.getByRole('searchbox').fill('report*');
    await tab.sees('#locks', 'No lock has a name that begins with “report”');
    await tab.go('#/constructor');
    await tab.sees('h1', 'There is no such page');
  },

  async 'a search minds neither the case of any alphabet nor spaces around it'({tab, page, api}) {
    const token = await api.take('Отчёт', {note: 'ΟΔΟΣ'});
    for (const text of ['отчёт', 'Отчёт ', ' ОТЧЁТ', 'Отч* ', 'οδος']) {
      await tab.go('#/?search=nowhere');
      await tab.sees('#locks', 'No lock has');
      await page.getByRole('searchbox').fill(text);
      await tab.listsLocks(['Отчёт']);
    }
    await api.release('Отчёт', token);
  },

  async 'a lock shows its holder, its queue in order, and its history'({tab}) {
    await tab.go('#/lock?name=deploy/production');
    await tab.sees('#lock-summary', /Held for .* 3 clients are waiting, the first for/);
    await tab.sees('.holds tr', /release 2.14.0.*since \d\d:\d\d:\d\d1\d min.* of 15 min, unless renewed/);
    await tab.lists('.queue .note', [1, 2, 3].map((patch) => `release 2.14.${patch}, pipeline ${8812 + 3 * patch}`));
    await tab.sees('#history tr', /granted.*release 2.14.0/);
    await tab.inspect('lock');
  },

  // Only a program in C++ can close a cycle, so this one is put into the server's answer.
  async 'a deadlock is spelled out'({tab, page, api}) {
    const deadlock = [{session: 7, name: 'deploy/production'}, {session: 9, name: 'db/orders/migration'}];
    const json = {...await api.lock('deploy/production'), deadlock};
    await page.route(/v1\/lock\?/, (route) => route.fulfill({json}));
    await tab.go('#/lock?name=deploy/production');
    await tab.lists('#lock .notice li', ['Session 7 waits for deploy/production, where session 9 is in its way.',
      'Session 9 waits for db/orders/migration, where session 7 is in its way.']);
    await tab.inspect('deadlock');
  },

  async 'the keyboard alone finds a lock and breaks it'({tab, page, api}) {
    await tab.go();
    await tab.listsLocks(STUCK_FIRST);
    await tab.press('?');
    await tab.sees('dialog', 'Next row');
    await tab.inspect('help');
    await tab.press('Escape', 'j', 'j', 'ArrowDown', 'k');
    await tab.focuses('a', 'db/orders/migration');
    assert.equal(await page.evaluate(() => getComputedStyle(document.activeElement).outlineStyle), 'solid');
    await tab.press('/', ...'batch');
    await page.waitForURL(/search=batch/);  // "bat" finds the same
    await tab.listsLocks(['jobs/nightly-report']);
    await tab.press('ArrowDown', 'Enter');
    await tab.sees('.holds', 'cron on batch-2');
    await tab.press('b', 'Escape');
    await tab.focuses('button', 'Break…');
    await tab.press('Enter', ...'hung', 'Enter');
    await tab.focuses('#lock-outcome', 'It ends when its time is over.');
    await tab.sees('.holds', 'being broken');
    await tab.sees('#history tr', /broken.*Reason: hung/);
    assert.equal((await api.lock('jobs/nightly-report')).holders[0].state, 'broken');
    await tab.press('Escape');
    await tab.focuses('a', 'jobs/nightly-report');
    await tab.press('Escape');
    await tab.listsLocks(STUCK_FIRST);
    await tab.press('a');
    await tab.focuses('h1', 'Activity');
  },

  async 'a break needs a reason, and at once it warns and passes the lock on'({tab, page, api}) {
    const {token} = (await api.lock('deploy/production')).holders[0];
    await tab.go('#/lock?name=deploy/production');
    await page.getByRole('button', {name: `Break grant ${token}`}).click();
    await tab.sees('dialog', new RegExp(`Break grant ${token}\\?.*release 2.14.0.*within about 15 min`, 's'));
    await page.getByLabel('Reason').fill('  ');
    await tab.press('Enter');
    await tab.sees('[role=alert]', 'Say why');
    await page.getByLabel('Reason').fill('the runner was shut down');
    await page.getByLabel('At once').check();
    await tab.sees('[role=alert]', 'Two clients may then believe');
    await tab.inspect('break');
    await page.getByRole('button', {name: 'Break at once'}).click();
    await tab.sees('#lock-outcome', `Grant ${token} is broken. It has ended.`);
    await tab.lists('.holds .note', ['release 2.14.1, pipeline 8815']);
  },

  async 'a break never hits who got the lock while the dialog was open'({tab, page, api}) {
    tab.tolerate(/status of 404/);
    const token = await api.take('handover', {note: 'first'});
    await tab.go('#/lock?name=handover');
    await page.getByRole('button', {name: 'Break grant'}).click();
    await api.release('handover', token);
    await api.take('handover', {note: 'successor'});
    await tab.sees('.holds', 'successor');
    await page.getByLabel('Reason').fill('too late');
    await tab.press('Enter');
    await tab.sees('#lock-outcome', 'had ended already');
    assert.equal((await api.lock('handover')).holders[0].state, 'held');
  },

  async 'a dialog that is cancelled and opened again within one frame breaks once'({tab, page, api}) {
    await api.take('reopened', {note: 'hung'});
    await tab.go('#/lock?name=reopened');
    await page.getByRole('button', {name: 'Break grant'}).click();
    await page.evaluate(() => new Promise((resolve) => {
      document.getElementById('break').addEventListener('close', () => resolve(), {once: true});
      document.getElementById('break-cancel').click();
      document.querySelector('#lock [data-action=break]').click();
    }));
    await page.getByLabel('Reason').fill('second thoughts');
    await page.getByLabel('At once').check();
    await page.getByRole('button', {name: 'Break at once'}).click();
    await tab.sees('#lock-outcome', 'is broken. It has ended.');
    assert.equal(tab.requests.filter((url) => url.endsWith('v1/break')).length, 1);
  },

  async 'odd names, notes and reasons stay text'({tab, page, api}) {
    const markup = '<img src=x onerror=alert(1)>';
    const name = `odd/../${markup}"&#?%41+\u202Egpj\n${'w'.repeat(300)} `;
    const shown = `odd/../${markup}"&#?%41+U+202Egpj\\n${'w'.repeat(300)}␣`;
    await api.take(name, {note: `${markup}\u0007\u200B${'n'.repeat(5000)}`});
    await api.call('acquire', {name_hex: '6f64642fff', ttl: '1h', note: 'of bytes'});
    await tab.go('#/?search=odd/*');
    await tab.listsLocks([shown, 'odd/\uFFFD (hex 6f64642fff)']);
    await tab.inspect('odd-list');
    await page.getByRole('link', {name: 'hex'}).click();
    await tab.sees('.holds', 'of bytes');
    await page.goBack();
    await page.getByRole('link', {name: 'gpj'}).click();
    await tab.sees('.holds', `${markup}U+0007U+200Bnnn`);
    assert.equal(await page.textContent('#lock-name'), shown);
    assert.match(await page.title(), /<U\+202E>/);
    await tab.press('b');
    await page.getByLabel('Reason').fill(`<script>alert(2)</script>\u2066`);
    await tab.inspect('odd-break');
    await tab.press('Enter');
    await tab.sees('#history', '<script>alert(2)</script>U+2066');
    assert.equal(await page.locator('main img, main script, dialog img').count(), 0);
    await assert.rejects(page.evaluate(() => document.body.insertAdjacentHTML('beforeend', '<b>')), /TrustedHTML/);
    tab.tolerate(/requires 'TrustedHTML'/);
  },

  async 'a tree lock is one row with its time left, and its session has a page'({tab, page, api}) {
    await api.call('acquire', {names: ['shop/eu/cart', 'shop/us/cart'], tree: true, ttl: '1h', note_hex: '00ff10'});
    await tab.go('#/?search=shop*');
    await tab.listsLocks(['shop/eu/cart', 'shop/us/cart']);
    await tab.sees('tr', /eu\/cart.*as a tree.*hex 00ff10.* of 1 h, unless renewed/);
    await page.getByRole('link', {name: 'session'}).first().click();
    await tab.lists('#session a.name', ['shop/eu/cart', 'shop/us/cart']);
    await tab.sees('#session-summary', /via HTTP · It ends in/);
    await tab.inspect('session');
    await page.getByRole('link', {name: 'shop/us/cart'}).click();
    await tab.sees('#history tr', /granted.*hex 00ff10/);
    await tab.go('#/session?id=999999');
    await tab.sees('#session-summary', 'It has ended');
  },

  async 'holders and waiters show where they are from, and a session shows its waits'({tab, page, api}) {
    await api.take('traced/job');
    await api.queueFor('traced/job', 'the next one');
    await tab.go('#/?search=traced/*');
    await tab.sees('tr', /traced\/job.*from 127\.0\.0\.1:\d+/);
    await page.getByRole('link', {name: 'traced/job'}).click();
    await tab.sees('tr', /the next one.*from 127\.0\.0\.1:\d+/);
    await tab.go(`#/session?id=${(await api.lock('traced/job')).waiters[0].session}`);
    await tab.lists('#session-waits a.name', ['traced/job']);
    await tab.sees('#session-summary', /from 127\.0\.0\.1:\d+.*via HTTP/);
    await tab.inspect('session-waits');
  },

  async 'the longest queue comes first, also among more locks that never end than fit a page'({tab, api, consoles}) {
    const put = async (path) => (await fetch(`${consoles.n1}v1/${path}`, {method: 'PUT'})).json();
    await api.take('vote/older');
    const endless = Array.from({length: 55}, (_, at) => `vote/forgotten-${10 + at}`);
    for (const name of endless) await put(`kv/${name}?acquire=${(await put('session/create')).ID}`);
    await api.take('vote/leader');
    for (const at of [1, 2, 3, 4, 5, 6]) await api.queueFor('vote/leader', `candidate ${at}`);
    await tab.go();
    await tab.sees('#locks tbody tr:first-child', /vote\/leader.*6 waiting/);
    await tab.go('#/?search=vote/*');
    await tab.listsLocks(['vote/leader', ...endless.slice(0, 49)]);
    await tab.sees('tr', /forgotten.*never ends/);
    await tab.inspect('endless');
  },

  async 'the page says why its scripts do not load'({tab, page}) {
    tab.tolerate(/status of 403/);
    await page.route(/main\.js/, (route) => route.fulfill({status: 403, json: {message: 'not from here'}}));
    await tab.go();
    await tab.sees('#unloaded', /main\.js gets HTTP status 403: not from here/);
    await page.route(/\.js$/, (route) => route.fulfill({status: 403}));
    await page.reload();
    await tab.sees('#unloaded', 'scripts have not loaded');
  },

  async 'the theme follows the system until it is switched'({tab, page}) {
    const hasTheme = (theme) => page.locator(`html[data-theme=${theme}]`).waitFor();
    await page.emulateMedia({colorScheme: 'dark'});
    await tab.go();
    await hasTheme('dark');
    await page.getByRole('button', {name: 'Switch to the light theme'}).click();
    await page.reload();
    await hasTheme('light');
    await page.getByRole('button', {name: 'Switch to the dark theme'}).click();
    await page.emulateMedia({colorScheme: 'light'});
    await hasTheme('light');
    for (const role of ['banner', 'main', 'contentinfo', 'search']) await page.getByRole(role).waitFor();
  },
};
