// The console behind a plain proxy with a host name, to which the browser sends no Sec-Fetch-Site.
'use strict';
const {once} = require('node:events');
const http = require('node:http');

// run.js has the browser find *.example on this machine.
const NAMED = 'locks.example';
let lockd;
let host;  // that the proxy sends; null: the browser's own

const proxy = http.createServer((request, response) => {
  const headers = {...request.headers, host: host ?? request.headers.host};
  const onward = http.request(new URL(request.url, lockd), {method: request.method, headers}, (answer) => {
    response.writeHead(answer.statusCode, answer.headers);
    answer.pipe(response);
  });
  onward.on('error', () => response.destroy());
  response.on('close', () => onward.destroy());
  request.pipe(onward);
}).unref();

exports.options = async () => {
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return ['--http-host', `${NAMED}:${proxy.address().port}`];
};

exports.prepare = ({api}) => {
  lockd = api.address;
};

async function breakThrough({tab, page, api}, name) {
  const lock = `through/${name}/${host}`;
  await api.take(lock);
  tab.address = `http://${name}:${proxy.address().port}/`;
  await tab.go(`#/lock?name=${lock}`);
  await page.getByRole('button', {name: 'Break grant'}).click();
  await page.getByLabel('Reason').fill('a test');
  await tab.press('Enter');
}

exports.cases = {
  async 'a proxy that --http-host names may pass Host on'(given) {
    host = null;
    await breakThrough(given, NAMED);
    await given.tab.sees('#lock-outcome', 'is broken');
  },

  async 'a proxy that --http-host names may rewrite Host'(given) {
    host = 'localhost';
    await breakThrough(given, NAMED);
    await given.tab.sees('#lock-outcome', 'is broken');
  },

  async 'another proxy that rewrites Host shows the locks, and a break says what it needs'(given) {
    given.tab.tolerate(/status of 403/);
    host = 'localhost';
    await breakThrough(given, 'other.example');
    await given.tab.sees('#break-error', /Nothing was broken.*--http-host/);
  },

  async 'behind another proxy that passes Host on, the page says what it needs'({tab}) {
    tab.tolerate(/status of 403/);
    host = null;
    tab.address = `http://other.example:${proxy.address().port}/`;
    await tab.go();
    await tab.sees('#findings', '--http-host');
  },
};
