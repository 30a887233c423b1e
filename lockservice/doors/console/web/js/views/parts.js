// What several views show alike.
import {call} from '../api.js';
import {caller} from '../caller.js';
import {h, update} from '../dom.js';
import {doubtRights} from '../health/health.js';
import {addressOfLock} from '../route.js';
import {clock, duration, plainText, sentence, userText} from '../text.js';

const CLOCK_SLACK_MS = 3000;
const TIMES_MAX = 1000;
const MODES = {
  intent_shared: 'intent shared',
  intent_exclusive: 'intent exclusive',
  shared_intent_exclusive: 'shared, intent exclusive',
};
const DOORS = {native: 'native client', redis: 'via Redis', http: 'via HTTP', etcd: 'via etcd', consul: 'via Consul'};

export const modeName = (mode) => MODES[mode] ?? mode;
export const badge = (level, text) => h('span.badge', {'data-level': level}, text);

// Nothing for a hold that is simply held.
export function stateBadge(state) {
  const [level, text] = {
    held: [],
    broken: ['bad', 'being broken'],
    left: ['warn', 'owner gone'],
    lingering: ['unknown', 'in delay'],
  }[state] ?? ['unknown', state];
  return text && badge(level, text);
}

// Names that are not UTF-8 can look alike, so their bytes are shown too.
export const lockName = (lock) => [userText(lock.name), lock.name_hex && h('small.muted', ` (hex ${lock.name_hex})`)];
export const lockLink = (lock) => h('a.name', {'href': addressOfLock(lock), 'data-row': true}, lockName(lock));

// Of a holder or a waiter: its note, and below it the user and the door.
export function who({note, note_is_cut: isCut, user, door, session}, noteLength) {
  const origin = [user && ['user ', userText(user)], door && (DOORS[door] ?? door), !user && `session ${session}`];
  return [
    note ? h('span.note', userText(isCut ? `${note}…` : note, noteLength)) : h('span.note.muted', 'no note'),
    h('small.muted', origin.filter(Boolean).flatMap((part) => [' · ', part]).slice(1)),
  ];
}

// Returns a function that shows an age, and the time at which it began. The server tells only ages, so
// each time is kept while it stays near, or it would waver from one answer to the next.
export function ageShower() {
  const times = new Map();
  return (key, seconds) => {
    const time = Date.now() - seconds * 1000;
    if (times.size > TIMES_MAX) times.clear();
    if (!(Math.abs(times.get(key) - time) < CLOCK_SLACK_MS)) times.set(key, time);
    return [duration(seconds * 1000), h('small.muted', ` since ${clock(times.get(key))}`)];
  };
}

// `columns` maps the class of each column's cells to its heading.
export function table(kind, label, columns, rows) {
  const headings = Object.entries(columns).map(([name, text]) => h(`th.${name}`, {scope: 'col'}, text));
  return h(`table.${kind}`, {'aria-label': label}, h('thead', h('tr', headings)), h('tbody', rows));
}

// A cell whose `label` stands beside it where the table has no headings, on a phone.
export const cell = (kind, label, ...content) => h(`td.${kind}`, {'data-label': label}, content);

export const empty = (...content) => h('p.card.empty', content);

export function failureNotice(failure) {
  if (failure.isRefusal) doubtRights();
  const hint = failure.isRefusal && caller.couldDoMore() && [' ', h('a', {href: '#/sign-in'}, 'Sign in.')];
  return h('p.notice.warn', sentence(`this cannot be read: ${plainText(failure.message)}`), hint);
}

// Returns a function that reads `path` and gives the answer, or null. It keeps `notice` saying why the
// view is not up to date, if it is not.
export function reader(path, query, notice) {
  let staleSince = null;
  update(notice);
  return async (signal) => {
    try {
      const answer = await call(path, {query, signal});
      if (signal.aborted) return null;
      const {consistency, age_seconds: age} = answer.read;
      if (consistency !== 'stale') staleSince = null;
      else staleSince ??= age === undefined ? '' : ` since ${clock(Date.now() - age * 1000)}`;
      update(notice, staleSince !== null && h('p.notice.warn',
        `This is one server's own copy, which the cluster has not confirmed${staleSince}. It may be out of date.`));
      return answer;
    } catch (failure) {
      if (!signal.aborted) update(notice, failureNotice(failure));
      return null;
    }
  };
}
