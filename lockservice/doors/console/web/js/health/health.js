// Asks about the cluster once a second, and keeps the verdict, the servers and the tab's title true.
import {call} from '../api.js';
import {askWhoami, caller} from '../caller.js';
import {byId, h, update} from '../dom.js';
import {poll} from '../poll.js';
import {clock, duration, number, plainText} from '../text.js';
import {serverCard} from './servers.js';
import {judgeCluster, judgeReadiness, judgeSilence} from './verdict.js';

const REST_MS = 1000;
const PATIENCE_MS = 5000;
const WHOAMI_EVERY_MS = 10_000;
const MARKS = {warn: '⚠ ', bad: '⛔ '};
const ASKING = [{level: 'unknown', sentence: 'Asking the server…'}];

const known = {callers: 0, cluster: null, heardAt: 0, whoamiAt: 0, said: '', level: 'unknown', pageTitle: ''};

// Of the native port of this page's server. It is undefined unless the reader may see the servers.
export const ownAddress = () => known.cluster?.servers.find((server) => server.self)?.address;

export function setPageTitle(title) {
  known.pageTitle = title;
  document.title = `${MARKS[known.level] ?? ''}${[title, 'Quorate'].filter(Boolean).join(' · ')}`;
}

// Has the rights read again, after the server has refused something.
export function doubtRights() {
  known.whoamiAt = 0;
}

async function askReadiness(options) {
  try {
    await call('readyz', options);
    return null;
  } catch (failure) {
    if (failure.status === 503) return failure.message;
    throw failure;
  }
}

async function ask() {
  const options = {patienceMs: PATIENCE_MS};
  if (Date.now() - known.whoamiAt > WHOAMI_EVERY_MS) {
    await askWhoami(options);
    known.whoamiAt = Date.now();
  }
  const {callers} = known;
  const {cluster, findings} = await askAsCaller(options);
  if (callers !== known.callers) return ask();
  known.cluster = cluster;
  return findings;
}

async function askAsCaller(options) {
  if (caller.maySeeCluster()) {
    try {
      const cluster = await call('api/v1/cluster', options);
      return {cluster, findings: judgeCluster(cluster)};
    } catch (failure) {
      if (!failure.isRefusal) throw failure;
      doubtRights();
    }
  }
  return {cluster: null, findings: judgeReadiness(await askReadiness(options))};
}

// A verdict that has changed replaces the old one even if that is selected.
function showFindings(findings) {
  if (JSON.stringify(findings) === known.said) return;
  const [first, ...others] = findings;
  known.said = JSON.stringify(findings);
  known.level = first.level;
  byId('verdict').dataset.level = first.level;
  byId('findings').replaceChildren(h('div',
    h('p.sentence', first.sentence),
    first.advice && h('p.advice', first.advice),
    others.map((one) => h('p.advice', h('strong', `Also: ${one.sentence} `), one.advice))));
  setPageTitle(known.pageTitle);
}

function showCluster({isOld}) {
  const {cluster, heardAt} = known;
  byId('servers-section').hidden = !cluster;
  update(byId('servers'), cluster?.servers.map((server) => serverCard(server, {isOld})));
  update(byId('totals'), cluster && `${number(cluster.totals.locks)} held · ${number(cluster.totals.waiting)} waiting`);
  update(byId('about'), cluster && `Cluster ${plainText(cluster.cluster)} · lockd ${plainText(cluster.version)}`);
  byId('old-data').hidden = !isOld || !heardAt;
  byId('old-data').textContent = `Old data, from ${clock(heardAt)} (${duration(Date.now() - heardAt)} ago)`;
}

async function look() {
  try {
    showFindings(await ask());
    known.heardAt = Date.now();
    showCluster({isOld: false});
  } catch (failure) {
    if (failure.status === undefined) throw failure;
    const findings = judgeSilence(known);
    if (failure.status !== 0) findings[0].advice = `The server says: ${plainText(failure.message)}`;
    if (failure.isOfProxy) findings[0].advice += ` A proxy is in between, and ${failure.message}.`;
    showFindings(findings);
    showCluster({isOld: true});
  }
}

// A hidden tab asks nothing, so what it said before must not greet the reader as if it were true.
function onReturn() {
  if (document.hidden || !known.heardAt || Date.now() - known.heardAt < PATIENCE_MS) return;
  showFindings(ASKING);
  showCluster({isOld: true});
}

// The next reader may not be allowed to see the servers.
function forgetCluster() {
  known.callers += 1;
  known.cluster = null;
  showFindings(ASKING);
  showCluster({isOld: false});
}

export function watchHealth() {
  document.addEventListener('visibilitychange', onReturn);
  const hurry = poll(new AbortController().signal, REST_MS, look, {restMsMax: REST_MS});
  caller.addEventListener('change', forgetCluster);
  caller.addEventListener('change', hurry);
}
