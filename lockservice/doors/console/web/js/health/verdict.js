// Turns what is known of the cluster into findings: {level, sentence, advice}, the worst first. There is
// always one. The sentences hold no number that changes by the second, since screen readers say them
// again at each change.
import {clock, count, listOf, plainText, sentence} from '../text.js';

export const LOG_PERCENT_WARNED = 80;  // from which on lockd warns in its log, too
const LOG_PERCENT_FULL = 99;
const CERTIFICATE_DAYS_WARNED = 14;

const finding = (level) => (text, advice = '') => ({level, sentence: text, advice});
const [good, warn, bad, unknown] = ['good', 'warn', 'bad', 'unknown'].map(finding);

const namesOf = (servers, type) => listOf(servers.map((server) => plainText(server.name)), type);
const oneOf = (servers) => namesOf(servers, 'disjunction');
const are = (servers) => `${namesOf(servers)} ${servers.length === 1 ? 'is' : 'are'}`;

export const isDown = (server) => server.health === 'down' || server.role === 'failed';
export const votes = (server) => server.member_role === 'voter';
export const isReplica = (server) => server.member_role === 'replica';
export const logPercent = (server) =>
  (server.log_bytes_max ? Math.floor((100 * server.log_bytes) / server.log_bytes_max) : 0);

// How the states of a verdict are shown. One that `passes` mostly ends by itself.
const STATES = {
  serving: {level: 'warn', word: 'Serving with a warning'},
  waiting: {level: 'warn', word: 'Waiting', passes: true},
  catching_up: {level: 'warn', word: 'Catching up', passes: true},
  in_doubt: {level: 'warn', word: 'In doubt'},
  healing: {level: 'warn', word: 'Healing'},
  forked: {level: 'bad', word: 'Forked'},
  differing: {level: 'bad', word: 'Differing'},
  out_of_space: {level: 'bad', word: 'Out of space'},
  removed: {level: 'bad', word: 'Removed'},
  failed: {level: 'bad', word: 'Failed'},
  stopped: {level: 'bad', word: 'Stopped'},
};

// It is undefined for a server that is well, does not answer, or is too old to have a verdict.
export const stateOf = ({verdict}) => (verdict?.reason ? STATES[verdict.state] : undefined);

// `cluster` is the answer of /api/v1/cluster.
export function judgeCluster(cluster) {
  const findings = [service, verdicts, fullLog, serversDown, replicasDown, joining, leaving, certificate]
    .flatMap((judge) => judge(cluster)).filter(Boolean);
  if (findings.length === 0) return [well(cluster)];
  return ['bad', 'warn'].flatMap((level) => findings.filter((one) => one.level === level));
}

// For readers who may not see the servers. `reason` says why this server is not ready, if it is not.
export function judgeReadiness(reason) {
  if (reason === null) return [good('The cluster is serving locks.')];
  return [bad('This server cannot serve locks.', `${sentence(plainText(reason))} Tell whoever runs the cluster.`)];
}

// `cluster` is what was known last, if anything was.
export function judgeSilence({heardAt, cluster}) {
  if (!heardAt) return [bad('This page cannot reach its server.', 'It keeps trying. Check that lockd runs there.')];
  const self = cluster?.servers.find((server) => server.self);
  const others = cluster?.servers.filter((server) => !server.self && !isDown(server)) ?? [];
  const server = self ? `its server ${plainText(self.name)}` : 'its server';
  const elsewhere = others.length > 0 ? ` The cluster may still work: try the console of ${oneOf(others)}.` : '';
  return [bad(`This page has lost ${server}, and shows old data from ${clock(heardAt)}.`,
    `It keeps trying. Check your connection, and that lockd runs there.${elsewhere}`)];
}

function well({servers, leader}) {
  if (servers.some((server) => server.health === 'unknown')) {
    return unknown('Locks are being served. Asking the other servers…');
  }
  if (servers.length === 1) return good('The cluster is well: its only server is up.');
  const leads = namesOf(servers.filter((server) => server.id === leader));
  return good(`The cluster is well: all ${servers.length} servers are up, and ${leads} leads.`);
}

// How many more voters may fail. It is negative without a majority.
function spareOf(servers) {
  const voters = servers.filter(votes);
  return voters.filter((server) => !isDown(server)).length - (Math.floor(voters.length / 2) + 1);
}

function service({ready, reason, servers}) {
  if (ready) return null;
  const own = servers.find((server) => server.self);
  // Until it has caught up, such a server may know only members that have long gone.
  if (!own || !(votes(own) || isReplica(own))) {
    return bad('The server of this page is joining or leaving the cluster.',
      'What it shows may be out of date. Use the console of another server.');
  }
  const self = namesOf([own]);
  const down = servers.filter(votes).filter(isDown);
  if (spareOf(servers) < 0) {
    const needed = spareOf(servers) === -1 ? oneOf(down) : `at least ${-spareOf(servers)} of ${namesOf(down)}`;
    return bad(`No locks can be taken or renewed: ${are(down)} down, so there is no majority.`,
      `Start lockd on ${needed}. If it runs there, ${self} is cut off: check the network, and try their consoles.`);
  }
  if (!servers.some((server) => server.role === 'leader')) {
    const causes = servers.filter((server) => stateOf(server) && !stateOf(server).passes);
    if (causes.length > 0) {
      return bad('No locks can be taken or renewed: the cluster has no leader.', `Begin with ${namesOf(causes)}.`);
    }
    return bad('No locks can be taken or renewed: the cluster has no leader.',
      'An election takes a few seconds. If this lasts, look for "no link to" in the servers\' logs, and check ' +
      'that they reach each other\'s peer ports.');
  }
  return bad(`${self}, the server of this page, cannot serve locks.`,
    `${sentence(plainText(reason ?? 'it is not ready'))} If this lasts, read its log, and use another server.`);
}

function fullLog({servers}) {
  const filled = servers.filter((server) => logPercent(server) >= LOG_PERCENT_WARNED);
  if (filled.length === 0) return null;
  const percent = Math.max(...filled.map(logPercent));
  const advice = 'Make room on the disk so that a snapshot can be written, and finish any upgrade. If that does ' +
    'not help, restart the servers one by one with a larger --log-max.';
  if (percent >= LOG_PERCENT_FULL) return bad(`The log is full on ${namesOf(filled)}: new locks are refused.`, advice);
  return warn(`The log is ${percent} % full on ${namesOf(filled)}; when it is full, new locks are refused.`, advice);
}

function serversDown({ready, servers}) {
  const down = servers.filter(votes).filter(isDown);
  const spare = spareOf(servers);
  if (down.length === 0 || (!ready && spare < 0)) return null;
  const advice = `Start lockd on ${namesOf(down)}. If it runs there, read its log and check the network. ` +
    'If a disk or a machine is lost, use lockctl member replace.';
  const isAnyUnready = !ready || servers.some((server) => votes(server) && server.verdict?.ready === false);
  if (isAnyUnready) return warn(`${are(down)} down.`, advice);
  if (spare < 0) return warn(`${are(down)} not answering, though locks worked a moment ago.`, advice);
  if (spare > 0) {
    return warn(`${are(down)} down; locks still work, and would survive ${count(spare, 'more failure')}.`, advice);
  }
  return warn(`${are(down)} down; locks still work, but one more failure would stop them.`,
    `${advice} Restart no other server until then.`);
}

function replicasDown({servers}) {
  const down = servers.filter(isReplica).filter(isDown);
  if (down.length === 0) return null;
  return warn(`${are(down)} down; the other servers need no read replica.`,
    `Start lockd on ${namesOf(down)}, or use lockctl member remove.`);
}

// Each server's own words. Other findings speak for servers that wait for a leader, join or leave.
function verdicts({ready, servers}) {
  return servers.map((server) => {
    const state = stateOf(server);
    if (!state || (state.passes && !(ready && (votes(server) || isReplica(server))))) return null;
    const words = [server.verdict.reason, server.verdict.next_step].filter(Boolean);
    return finding(state.level)(`${are([server])} ${state.word.toLowerCase()}.`,
      words.map((text) => sentence(plainText(text))).join(' '));
  });
}

function joining({servers}) {
  const learners = servers.filter((server) => server.member_role === 'learner');
  if (learners.length === 0) return null;
  if (learners.some(isDown)) {
    return warn(`${are(learners)} to join the cluster, but cannot be reached.`,
      'Start lockd there, or take the change back with lockctl member remove.');
  }
  return warn(`${are(learners)} joining the cluster.`, 'A server gets its vote by itself when it has caught up.');
}

function leaving({servers}) {
  const leavers = servers.filter((server) => server.member_role === 'leaving');
  if (leavers.length === 0) return null;
  return warn(`${are(leavers)} leaving the cluster.`, 'A server that runs ends by itself when it is no longer needed.');
}

function certificate({certificate_expires_in_seconds: seconds, servers}) {
  if (seconds === undefined || seconds > CERTIFICATE_DAYS_WARNED * 86400) return null;
  const whose = `The certificate of ${namesOf(servers.filter((server) => server.self))}`;
  const advice = 'Replace its files with new ones, and check those of the other servers too.';
  if (seconds <= 0) return bad(`${whose} has expired, so new connections to it fail.`, advice);
  return warn(`${whose} expires within ${count(Math.ceil(seconds / 86400), 'day')}.`, advice);
}
