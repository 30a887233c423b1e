// One session or lease, with all the locks that it holds or waits for, and its keys.
import {byId, h, update} from '../dom.js';
import {poll} from '../poll.js';
import {addressOf} from '../route.js';
import {duration, number} from '../text.js';
import {valueOf} from './keys.js';
import {
  ageShower, badge, cell, empty, lockLink, lockName, modeName, noteOf, origin, reader, stateBadge, table, termsOf,
} from './parts.js';

const PAGE_ROWS = 100;
const REST_MS = 2000;
const NOTE_LENGTH = 120;
const COLUMNS = {lock: 'Lock', mode: 'Mode', who: 'Note', age: 'Held for', waiting: 'Waiting', token: 'Token'};
const WAIT_COLUMNS = {lock: 'Waits for', mode: 'Mode', age: 'Waiting for'};

function summaryOf(session) {
  if (!session.alive) return 'It has ended, or there never was such a session.';
  const left = session.expires_in_seconds;
  return [origin(session), left === undefined ? ' · No timer runs for it.' :
    ` · It ends in ${duration(left * 1000)}, unless it is renewed.`];
}

// A tree lock on "db/t" also holds "db", with an intention and under the same token.
const isAncestor = (above, below) => above.mode?.startsWith('intent_') &&
  above.holder.token === below.holder.token && below.name.startsWith(`${above.name}/`);

function row(lock, {locks, age}) {
  const {holder} = lock;
  const isInTree = locks.some((other) => isAncestor(other, lock));
  return h(lock.waiting > 0 ? 'tr.contended' : 'tr', {'data-key': `${holder.token} ${lock.name_hex ?? lock.name}`},
    h('th.lock', {scope: 'row'}, lockLink(lock), ' ', lock.state && stateBadge(lock.state)),
    cell('mode', null, modeName(lock.mode), isInTree && h('small.muted', ' as a tree')),
    cell('who', null, noteOf(holder, NOTE_LENGTH), termsOf(lock)),
    cell('age', 'held', age(holder.token, holder.age_seconds)),
    cell('waiting', null, lock.waiting > 0 && badge('warn', `${number(lock.waiting)} waiting`)),
    cell('token', 'token', String(holder.token)));
}

function waitRow(wait, place, age) {
  const key = `wait ${place} ${wait.name_hex ?? wait.name}`;
  return h('tr', {'data-key': key},
    h('th.lock', {scope: 'row'}, lockLink(wait)),
    cell('mode', null, modeName(wait.mode)),
    cell('age', 'waiting', age(key, wait.age_seconds)));
}

function keysOf({keys, key_count: all}) {
  const rows = keys?.map((key) => h('tr', {'data-key': `${key.space} ${key.name_hex ?? key.name}`},
    h('th.key', {scope: 'row'}, h('span.name', lockName(key)),
      key.space === 'tree' && h('small.muted', ' in the tree')),
    cell('who', null, valueOf(key))));
  return rows && h('section',
    h('div.title', h('h2', 'Keys'), all > rows.length && h('span.muted', `the first ${rows.length} of ${number(all)}`)),
    table('keys', 'Keys of the session', {key: 'Key', who: 'Value'}, rows));
}

function pager({more, next, next_hex: nextHex}, {id, after, after_hex: afterHex}) {
  const link = (text, page) => h('a.button', {href: addressOf('session', {id, ...page})}, text);
  return (more || after || afterHex) && h('nav.pager', {'aria-label': 'Pages of locks'},
    (after || afterHex) && link('First page'),
    next && link('Next page', nextHex ? {after_hex: nextHex} : {after: next}),
    more && !next && h('span.muted', 'It holds more locks than can be listed here.'));
}

export function showSession({parameters, signal, onShown}) {
  const {id, after, after_hex: afterHex} = parameters;
  const read = reader('api/v1/session', {id, after, after_hex: afterHex, limit: PAGE_ROWS}, byId('session-notice'));
  const age = ageShower();
  byId('session-name').replaceChildren(`Session ${id}`);
  byId('session-summary').replaceChildren();
  byId('session').replaceChildren();
  byId('session-waits').replaceChildren();
  byId('session-keys').replaceChildren();
  poll(signal, REST_MS, async () => {
    const session = await read(signal);
    if (!session) return;
    const {locks, waits} = session;
    const rows = locks.filter((lock) => lock.waiting > 0 || !locks.some((other) => isAncestor(lock, other)))
      .map((lock) => row(lock, {locks, age}));
    update(byId('session-summary'), summaryOf(session));
    update(byId('session'),
      rows.length > 0 ? table('locks', 'Locks of the session', COLUMNS, rows) :
        session.alive && empty('It holds no lock that you may read.'),
      pager(session, parameters));
    update(byId('session-waits'),
      waits.length > 0 && h('section', h('div.title', h('h2', 'Waits')),
        table('locks', 'Waits of the session', WAIT_COLUMNS, waits.map((wait, place) => waitRow(wait, place, age)))),
      session.more_waits && h('p.muted', 'It waits for more locks than are listed here.'));
    update(byId('session-keys'), keysOf(session));
    onShown();
  });
}
