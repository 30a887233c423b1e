// A cluster with TLS and no access file.
'use strict';
const assert = require('node:assert/strict');

exports.rules = {};

exports.cases = {
  async 'a browser without a certificate is asked for one, and not for a token'({tab, page}) {
    tab.tolerate(/status of 401/);
    await tab.go();
    await tab.sees('#view-sign-in', 'lockd certs --user NAME');
    assert.equal(await page.getByLabel('Token', {exact: true}).isVisible(), false);
  },
};
