// What several views show alike.
import {call} from '../api.js';
import {caller} from '../caller.js';
import {h, update} from '../dom.js';
import {doubtRights} from '../health/health.js';
import {poll} from '../poll.js';
import {addressOfLock, addressOfSession} from '../route.js';
import {sinceShower} from '../since.js';
import {clock, duration, plainText, sentence, textOrHex, userText} from '../text.js';

const LIST_REST_MS = 2000;
const MODES = {
  intent_shared: 'intent shared',
  intent_exclusive: 'intent exclusive',
  shared_intent_exclusive: 'shared, intent exclusive',
  etcd_recipe: 'etcd recipe',
  zookeeper_recipe: 'ZooKeeper recipe',
};
const DOORS = {
  native: 'native client',
  redis: 'via Redis',
  http: 'via HTTP',
  etcd: 'via etcd',
  consul: 'via Consul',
  zookeeper: 'via ZooKeeper',
};
const TERMS = {lock_delay_seconds: 'lock-delay', min_hold_seconds: 'min-hold', max_hold_seconds: 'max-hold'};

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

const dotted = (parts) => parts.filter(Boolean).flatMap((part) => [' · ', part]).slice(1);
const labelled = (label, text) => text && [label, userText(String(text))];
const userAndDoor = ({user, door, origin: from}) => [labelled('user ', user ?? from?.user), door && (DOORS[door] ?? door)];
const placeOf = ({origin: from = {}}) => [labelled('from ', from.address), labelled('name ', from.name),
  labelled('host ', from.host), labelled('pid ', from.pid), labelled('', from.program)];

// Of a session or a lease: where it is from, its user and its door.
export const origin = (session) => dotted([...placeOf(session), ...userAndDoor(session)]);

export function noteOf({note, note_hex: hex, note_is_cut: isCut}, most) {
  const end = isCut ? '…' : '';
  return note ? h('span.note', textOrHex(note + end, hex && hex + end, most)) : h('span.note.muted', 'no note');
}

// Of a holder or a waiter: its note, and below it the user, the door, the session, and where it is from.
export function who(holder, noteLength) {
  const link = h('a', {href: addressOfSession(holder.session)}, `session ${holder.session}`);
  return [noteOf(holder, noteLength), h('small.muted', dotted([...userAndDoor(holder), link])),
    holder.origin && h('small.muted.origin', dotted(placeOf(holder)))];
}

// Nothing for a hold without terms.
export function termsOf(hold) {
  const terms = Object.entries(TERMS).filter(([field]) => hold[field])
    .map(([field, name]) => `${name} ${duration(hold[field] * 1000)}`);
  return terms.length > 0 && h('small.muted.terms', dotted(terms));
}

// Of a holder in this `state`.
export function timeLeft({expires_in_seconds: left, ttl_seconds: ttl, door}, state) {
  if (left === undefined) {
    const hasSession = door === 'native' && ['held', 'broken', 'reserved'].includes(state);
    return h('span.muted', hasSession ? 'while its session lasts' : 'no limit');
  }
  const whole = ttl === undefined ? '' : ` of ${duration(ttl * 1000)},`;
  return [duration(left * 1000), state === 'held' && h('small.muted', `${whole} unless renewed`)];
}

// Returns a function that shows an age, and the time at which it began.
export function ageShower() {
  const since = sinceShower();
  return (key, seconds) => [duration(seconds * 1000), h('small.muted', ` ${since(key, seconds)}`)];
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
// view is not up to date, if it is not: without a majority, the answer is the server's own copy.
export function reader(path, query, notice) {
  let staleSince = null;
  update(notice);
  return async (signal) => {
    try {
      const answer = await call(path, {query: {...query, consistency: 'best'}, signal});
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

// Keeps `list` up to date until `signal` aborts: `show(answer, {isFirst})` gets each answer of `read`. The
// former rows stay until the first answer comes, so that typing does not make the page jump.
export function pollList(list, read, signal, show) {
  list.ariaBusy = 'true';
  if (!list.hasChildNodes()) update(list, empty('Loading…'));
  return poll(signal, LIST_REST_MS, async () => {
    const answer = await read(signal);
    if (signal.aborted) return;
    const isFirst = list.ariaBusy === 'true';
    list.ariaBusy = 'false';
    if (isFirst) list.replaceChildren();
    if (answer) show(answer, {isFirst});
  });
}
