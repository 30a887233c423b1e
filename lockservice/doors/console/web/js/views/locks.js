// The list of locks. The server searches and sorts, and only one page is ever loaded.
// It polls instead of following events, since waits emit none, and a page costs the same however busy
// the cluster is.
import {announce, byId, h, update} from '../dom.js';
import {addressOf} from '../route.js';
import {count, number, userText} from '../text.js';
import {
  ageShower, badge, cell, empty, lockLink, modeName, pollList, reader, stateBadge, table, timeLeft, who,
} from './parts.js';
import {bindSearch, scopeOf} from './search.js';
import {welcome} from './welcome.js';

const PAGE_ROWS = 50;
const NOTE_LENGTH = 120;
const ORDERS = {stuck: 'Stuck first', age: 'Longest held', name: 'By name'};
const COLUMNS = {lock: 'Lock', mode: 'Mode', who: 'Held by', age: 'Held for', left: 'Time left',
  waiting: 'Waiting', token: 'Token'};

function modeOf(lock) {
  if (lock.limit) return `${number(lock.places ?? 0)} of ${count(lock.limit, 'permit')}`;
  return lock.holding === 0 ? '' : `${modeName(lock.mode)}${lock.holding > 1 ? ` × ${number(lock.holding)}` : ''}`;
}

function row(lock, age) {
  const {holder} = lock;
  const key = lock.name_hex ? `x${lock.name_hex}` : `n${lock.name}`;
  return h(lock.waiting > 0 ? 'tr.contended' : 'tr', {'data-key': key},
    h('th.lock', {scope: 'row'}, lockLink(lock), ' ', stateBadge(lock.state)),
    cell('mode', null, modeOf(lock), lock.tree && h('small.muted', ' as a tree')),
    cell('who', null, holder ? who(holder, NOTE_LENGTH) : h('span.muted', 'nobody')),
    cell('age', 'held', holder && age(holder.token, holder.age_seconds)),
    cell('left', 'time left', lock.endless ? badge('warn', 'never ends') : holder && timeLeft(holder, lock.state)),
    cell('waiting', null, lock.waiting > 0 && badge('warn', `${number(lock.waiting)} waiting`)),
    cell('token', 'token', holder && String(holder.token)));
}

function pager({locks, more, next, next_hex: nextHex, matched}, parameters) {
  const {search, scope, sort} = parameters;
  const link = (text, page) => h('a.button', {href: addressOf('', {search, scope, sort: 'name', ...page})}, text);
  if (sort !== 'name') {
    return more && h('p.pager',
      h('span.muted', `The first ${locks.length} of ${number(matched)}. Search to find others.`),
      link('Page through all by name'));
  }
  const isFirst = !parameters.after && !parameters.after_hex;
  return (more || !isFirst) && h('nav.pager', {'aria-label': 'Pages of locks'},
    !isFirst && link('First page'),
    more && link('Next page', nextHex ? {after_hex: nextHex} : {after: next}));
}

function nothing({search, after, after_hex: afterHex}, scope) {
  if (after || afterHex) return empty('There are no further locks.');
  if (!search) return welcome(scope);
  const prefix = search.endsWith('*') ? search.slice(0, -1) : null;
  return empty(prefix === null ? 'No lock has “' : 'No lock has a name that begins with “', userText(prefix ?? search),
    prefix === null ? '” in its name or note.' : '”.', ' A lock that is free is not listed, but ',
    h('a', {href: addressOf('activity', {prefix: prefix ?? search})}, 'the activity'), ' has its history.');
}

// "jobs/*" is a prefix, and any other text may stand anywhere. A search covers all that the reader may read.
function filterOf(search, scope) {
  if (!search) return {prefix: scope};
  return {readable: true, ...(search.endsWith('*') ? {prefix: search.slice(0, -1)} : {search})};
}

function showTools({search, scope: chosenScope}, {sort, scope, signal}) {
  const address = (changes) => {
    const all = {search, scope: chosenScope, sort, ...changes};
    return addressOf('', {...all, sort: all.sort === 'stuck' ? null : all.sort});
  };
  bindSearch(byId('locks-search'), {text: search, scope, signal}, (to) => address({search: to.text, scope: to.scope}));
  if (search?.trim()) byId('locks-search').querySelector('select').hidden = true;
  update(byId('orders'), Object.entries(ORDERS).map(([order, text]) =>
    h('a', {'href': address({sort: order}), 'aria-current': order === sort && 'true'}, text)));
}

export function showLocks({parameters, signal, onShown}) {
  const list = byId('locks');
  const sort = Object.hasOwn(ORDERS, parameters.sort) ? parameters.sort : 'stuck';
  const scope = scopeOf(parameters);
  showTools(parameters, {sort, scope, signal});
  if (scope === undefined) return update(list, empty('You may not read any locks.'));

  const page = sort === 'name' && {after: parameters.after, after_hex: parameters.after_hex};
  const search = parameters.search?.trim();
  const query = {...filterOf(search, scope), ...page, sort, fold_trees: true, limit: PAGE_ROWS};
  const read = reader('api/v1/locks', query, byId('locks-notice'));
  const age = ageShower();
  return pollList(list, read, signal, (answer, {isFirst}) => {
    const {locks, matched, more} = answer;
    const rows = locks.map((lock) => row(lock, age));
    update(list, rows.length > 0 ? table('locks', 'Locks', COLUMNS, rows) : nothing({...parameters, search}, scope),
      pager(answer, {...parameters, sort}));
    if (isFirst && search) {
      announce(`${count(matched ?? locks.length, 'lock')}${more && !matched ? ' and more' : ''} found`);
    }
    onShown();
  });
}
