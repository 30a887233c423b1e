// Runs the cases for console_test. A file of cases exports {size, rules, options, prepare, cases}: it gets
// a new cluster and a tab, which is emptied after each case. A case also fails if its page logs an error, breaks its
// content security policy, or asks another host. The files run side by side, since they mostly wait.
'use strict';
const assert = require('node:assert/strict');
const net = require('node:net');
const readline = require('node:readline');
const {chromium} = require('playwright-core');
const {Api} = require('./api.js');
const {Tab} = require('./tab.js');

const settings = JSON.parse(process.argv[2]);
const QUIET = ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
  '--disable-component-update', '--disable-sync', '--no-proxy-server',
  '--host-resolver-rules=MAP *.example 127.0.0.1'];

const socket = new net.Socket({fd: settings.socket});
const answers = readline.createInterface({input: socket})[Symbol.asyncIterator]();

// Calls a method of Servers in console_test. The answers come in the order of the calls.
async function ask(...call) {
  socket.write(`${JSON.stringify(call)}\n`);
  return JSON.parse((await answers.next()).value);
}

async function runCase(name, run, {tab, ...given}) {
  const began = Date.now();
  try {
    await run({tab, page: tab.page, ...given});
    assert.deepEqual(tab.complaints(), []);
    console.log(`ok    ${name} (${Date.now() - began} ms)`);
  } catch (error) {
    process.exitCode = 1;
    console.log(`FAIL  ${name}\n${error.stack}\n${tab.complaints().join('\n')}`);
    console.log(`The page said:\n${(await tab.page.innerText('body')).slice(0, 1500)}`);
  }
  await tab.empty();
}

async function runFile(browser, file) {
  const {size = 1, rules = null, options, prepare, cases} = require(`./${file}`);
  const servers = (...call) => ask(file, ...call);
  const consoles = await servers('open', size, rules, await options?.() ?? []);
  const api = new Api(consoles.n1, rules && 'of-test');
  const context = await browser.newContext({viewport: Tab.DESKTOP, ignoreHTTPSErrors: true});
  const [tab] = await Promise.all([Tab.open(context, consoles.n1, settings.screenshots), prepare?.({api, servers})]);
  for (const [name, run] of Object.entries(cases)) await runCase(name, run, {tab, api, servers, consoles});
  api.hangUp();
  await context.close();
}

async function main() {
  const browser = await chromium.launch({executablePath: settings.chromium, args: QUIET});
  try {
    await Promise.all(settings.files.map((file) => runFile(browser, file)));
  } finally {
    await browser.close();
    socket.destroy();
  }
}

main();
