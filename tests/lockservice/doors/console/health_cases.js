// The first sentence of the page.
'use strict';
const assert = require('node:assert/strict');
const {takeUsualLocks} = require('./api.js');

const BEHIND = {state: 'catching_up', reason: 'it is behind', next_step: '', ready: false};

// What the page would say of a healthy cluster of three after `change`.
async function findingsAfter(page, change) {
  const server = (id) => ({id, name: `n${id}`, self: id === 1, health: 'up', role: id === 1 ? 'leader' : 'follower',
    member_role: 'voter', leader: 1, log_bytes: 0, log_bytes_max: 1000});
  const cluster = {ready: true, leader: 1, servers: [1, 2, 3].map(server)};
  change(cluster, ...cluster.servers);
  const findings = await page.evaluate(async (given) =>
    (await import('./console/js/health/verdict.js')).judgeCluster(given), cluster);
  return findings.map(({level, sentence, advice}) => `${level}: ${sentence} ${advice}`).join('\n');
}

exports.size = 3;
exports.prepare = ({api, servers}) => takeUsualLocks(servers, () => api);

exports.cases = {
  async 'troubles that are slow to cause have their sentences, the worst first'({tab, page}) {
    await tab.go();
    const says = async (change, pattern) => assert.match(await findingsAfter(page, change), pattern);
    await says((_, n1) => (n1.log_bytes = 799), /^good: The cluster is well/);
    await says((_, n1) => (n1.log_bytes = 850), /^warn: The log is 85 % full on n1.*--log-max/);
    await says((_, n1, n2) => (n2.verdict = BEHIND), /^warn: n2 is catching up. It is behind\./);
    await says((_, n1, n2) => (n2.health = 'unknown'), /^unknown: /);
    await says((all) => (all.certificate_expires_in_seconds = 2 * 86400), /^warn: .* n1 expires within 2 days/);
    await says((all, n1) => ([all.ready, n1.role] = [false, 'candidate']), /^bad: .* has no leader.*peer ports/);
    await says((all) => ([all.ready, all.reason] = [false, 'it is old']), /^bad: n1, the server of .* It is old\./);
    await says((all, n1, n2) => ([all.certificate_expires_in_seconds, n2.health] = [-1, 'down']),
      /^bad: .* has expired.*\nwarn: n2 is down/);
  },

  async 'only voters count for the majority, and the others are named'({tab, page}) {
    await tab.go();
    const says = async (change, pattern) => assert.match(await findingsAfter(page, change), pattern);
    const add = (all, more) => all.servers.push({...all.servers[1], id: 4, name: 'n4', member_role: 'learner', ...more});
    await says((all) => add(all, {verdict: BEHIND}), /^warn: n4 is joining the cluster[^\n]*$/);
    await says((all) => add(all, {health: 'down'}), /^warn: n4 is to join .* cannot be reached[^\n]*$/);
    await says((all) => add(all, {member_role: 'replica'}), /^good: .* all 4 servers are up/);
    await says((all) => add(all, {member_role: 'replica', health: 'down'}), /^warn: n4 is down; .* read replica[^\n]*$/);
    await says((all) => add(all, {member_role: 'leaving', health: 'down'}), /^warn: n4 is leaving[^\n]*$/);
    await says((all, n1, n2) => ([n2.health] = ['down', add(all)]), /^warn: n2 is down; .* one more failure would stop/);
    await says((all, n1) => ([all.ready, n1.member_role] = [false, 'learner']), /^bad: The server of this page is joining/);
    const card = await page.evaluate(async () => (await import('./console/js/health/servers.js')).serverCard(
      {id: 4, name: 'n4', address: 'a:1', health: 'up', member_role: 'learner', priority: 2, log_bytes: 0}, {}).textContent);
    assert.match(card, /^n4Joining.*no vote.*priority 2/);
  },

  async "a server's verdict is shown in its own words"({tab, page}) {
    await tab.go();
    const says = async (change, pattern) => assert.match(await findingsAfter(page, change), pattern);
    const verdict = (state) => ({state, reason: 'the cause', next_step: 'Do this', ready: state === 'serving'});
    await says((_, n1, n2) => (n2.verdict = verdict('forked')), /^bad: n2 is forked. The cause. Do this.$/);
    await says((_, n1, n2) => (n2.verdict = verdict('serving')), /^warn: n2 is serving with a warning. The cause/);
    await says((all, n1, n2) => ([all.ready, n1.role, n2.verdict] = [false, 'candidate', verdict('in_doubt')]),
      /^bad: .* no leader. Begin with n2.\nwarn: n2 is in doubt. The cause. Do this.$/);
    const card = await page.evaluate(async (given) => (await import('./console/js/health/servers.js')).serverCard(
      {id: 2, name: 'n2', address: 'a:1', health: 'up', member_role: 'voter', verdict: given}, {}).textContent,
    verdict('differing'));
    assert.match(card, /^n2Differing.*the cause/);
  },

  async 'servers die one by one, and come back'({tab, page, servers, consoles}) {
    tab.tolerate(/net::ERR_|status of 503/);
    await tab.go();
    await tab.sees('.sentence', /The cluster is well: all 3 servers are up, and n\d leads/);
    await tab.sees('#locks', 'deploy/production');
    assert.match(await page.innerText('body'), /^The cluster is well/);
    await tab.inspect('well');

    await servers('kill', 'n3');
    await tab.sees('#findings[role=status]', /n3 is down; locks still work.*Start lockd on n3/);
    await tab.sees('#servers li', /n3Down.*since .*\d\d:\d\d:\d\d.*Connection refused/);
    assert.match(await page.title(), /^⚠/);
    await tab.inspect('server-down');

    await servers('kill', 'n2');
    await tab.sees('.sentence', 'No locks can be taken or renewed: n2 and n3 are down');
    await tab.sees('#locks-notice', 'It may be out of date');
    await tab.sees('#locks', 'deploy/production');
    await tab.inspect('no-majority');

    await servers('kill', 'n1');
    await tab.sees('.sentence', /lost its server n1, and shows old data from .*\d\d:\d\d/);
    await tab.sees('#old-data', 'Old data');
    await tab.sees('#locks', 'deploy/production');
    await tab.inspect('lost');

    for (const name of Object.keys(consoles)) await servers('start', name);
    await tab.sees('.sentence', 'The cluster is well');
    assert.ok(await page.isHidden('#old-data'));
  },
};
