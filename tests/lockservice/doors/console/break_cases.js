// What the dialog says before and after a break.
'use strict';
const assert = require('node:assert/strict');
const {until} = require('./api.js');

async function openDialog({tab, page}, name) {
  await tab.go(`#/lock?name=${name}`);
  await tab.sees('#lock-name', name);
  await page.getByRole('button', {name: 'Break grant'}).click();
}

exports.size = 3;

exports.cases = {
  async 'the dialog names the lock that it breaks, whatever was selected in it before'({tab, page, api}) {
    await api.take('spared', {note: 'ann'});
    const token = await api.take('meant', {note: 'bob'});
    await openDialog({tab, page}, 'spared');
    await page.locator('#break-grant').selectText();
    await tab.press('Escape');
    await tab.go('#/lock?name=meant');
    await tab.sees('.holds', 'bob');
    // Whether a selection outlasts the way here depends on where the reader clicks.
    await page.evaluate(() => {
      getSelection().selectAllChildren(document.getElementById('break-form'));
      document.querySelector('#lock [data-action=break]').click();
    });
    assert.match(await page.innerText('#break'), new RegExp(`Break grant ${token}\\?.*meant.*bob`, 's'));
    assert.doesNotMatch(await page.innerText('#break'), /spared|ann\b/);
  },

  async "a break at once warns that the session's other locks end too"({tab, page, api}) {
    const {ID: lease} = await api.etcd('lease/grant', {TTL: 3600});
    for (const name of ['pair/one', 'pair/two']) await api.etcd('lock/lock', {name: btoa(name), lease});
    await openDialog({tab, page}, 'pair/one');
    await page.locator('#break-effect').selectText();
    await page.getByLabel('At once').check();
    await tab.sees('#break-effect', /ends at once.*Other locks of the same session end too/);
  },

  async 'a lock without a TTL is broken only at once, and with the warning'({tab, page, api}) {
    const put = async (path) => (await fetch(`${api.address}v1/${path}`, {method: 'PUT'})).json();
    await put(`kv/endless?acquire=${(await put('session/create')).ID}`);
    await openDialog({tab, page}, 'endless');
    await tab.sees('#break-warning', 'Two clients may then believe');
    assert.ok(await page.getByLabel('At once').isDisabled());
    await page.getByLabel('Reason').fill('dead');
    await tab.press('Enter');
    await tab.sees('#lock-outcome', 'is broken');
  },

  async 'a second try says that the first one has worked'({tab, page, api, servers, consoles}) {
    tab.tolerate(/status of (404|50[34])/);
    const token = await api.take('paused');
    const leader = await until(async () =>
      (await api.call('cluster')).servers.find((server) => server.role === 'leader')?.name, 'a leader');
    const others = Object.keys(consoles).filter((name) => name !== leader);
    tab.address = consoles[leader];
    await openDialog({tab, page}, 'paused');
    await page.getByLabel('Reason').fill('hung');
    await page.getByLabel('At once').check();
    try {
      // So late that the leader still takes the break.
      await page.route(/v1\/break/, async (route) => {
        for (const name of others) await servers('pause', name);
        await route.continue();
      }, {times: 1});
      await tab.press('Enter');
      await tab.sees('#break-error', /\S/);
    } finally {
      for (const name of others) await servers('resume', name);
    }
    const said = await page.innerText('#break-error');
    await until(() => api.take('after the pause').catch(() => false), 'a majority');
    const hasWorked = (await api.lock('paused')).free;
    if (hasWorked) assert.match(said, /may or may not have happened/);
    await until(async () => {
      if (await page.isVisible('#lock-outcome')) return true;
      return page.evaluate(() => document.querySelector('#break[open] form')?.requestSubmit());
    }, 'an outcome');
    await tab.sees('#lock-outcome', `Grant ${token} is broken${hasWorked ? ': your earlier try has worked' : ''}`);
  },

  async 'a break whose answer is lost is never told as nothing'({tab, page, api}) {
    tab.tolerate(/net::ERR_|status of (404|503)/);
    const token = await api.take('unanswered');
    await openDialog({tab, page}, 'unanswered');
    await page.getByLabel('Reason').fill('hung');
    await page.getByLabel('At once').check();
    await page.route(/v1\/break/, async (route) => {
      await api.call('break', route.request().postDataJSON());
      await route.abort();
    }, {times: 1});
    await tab.press('Enter');
    await tab.sees('#break-error', 'may or may not have happened');
    await page.route(/v1\/break/, (route) => route.fulfill({status: 503, json: {message: 'no leader'}}), {times: 1});
    await tab.press('Enter');
    await tab.sees('#break-error', 'Your earlier try may have worked');
    await tab.press('Enter');
    await tab.sees('#lock-outcome', `Grant ${token} is broken: your earlier try has worked.`);
  },
};
