// Loading the page over TLS from a server that has lost its majority.
'use strict';
const assert = require('node:assert/strict');
const {until, user} = require('./api.js');

const LOADS = 16;

exports.size = 3;
exports.rules = {anonymous: {read: ['']}, users: [user('test', {administer: true})]};

exports.cases = {
  async 'the last of three servers tells of the outage at each load'({tab, page, servers, consoles}) {
    tab.tolerate(/status of 503/);
    tab.address = consoles.n1.replace('http:', 'https:');
    await tab.go();
    await tab.sees('.sentence', 'The cluster is well');
    for (const name of ['n2', 'n3']) await servers('kill', name);
    // At the cut-off, the server also closes the connection that fetch has kept.
    const isCutOff = () => fetch(`${consoles.n1}livez`)
      .then((answer) => answer.headers.get('connection') === 'close', () => false);
    await until(isCutOff, 'the cut-off');
    for (let load = 0; load < LOADS; load += 1) {
      await page.reload();
      await tab.sees('#findings', /n2 and n3 are down|cannot/);
      assert.match(await page.innerText('#findings'), /n2 and n3 are down/);
    }
    await tab.sees('#locks-notice', 'It may be out of date');
  },
};
