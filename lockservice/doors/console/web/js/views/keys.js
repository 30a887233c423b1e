// The keys of one space, a page at a time. Of the tree it shows one level.
import {announce, byId, h, update} from '../dom.js';
import {addressOf, addressOfSession} from '../route.js';
import {count, textOrHex} from '../text.js';
import {badge, cell, empty, lockLink, lockName, modeName, pollList, reader, table} from './parts.js';
import {bindSearch, scopeOf} from './search.js';

const PAGE_ROWS = 50;
const VALUE_LENGTH = 120;
const SPACES = {flat: 'Flat', tree: 'ZooKeeper tree'};
const KINDS = {
  outlives_lease: ['unknown', 'outlives its lease'],
  container: ['unknown', 'container'],
  placeholder: ['warn', 'placeholder'],
  saved_note: ['unknown', 'saved note'],
};
const COLUMNS = {key: 'Key', who: 'Value', claim: 'Lock', lease: 'Lease', revision: 'Revision'};

export function valueOf({kind, value, value_hex: hex, value_is_cut: isCut}) {
  if (kind === 'placeholder') return h('span.muted', 'It keeps a client of a recipe waiting.');
  const end = isCut ? '…' : '';
  return value ? h('span.note', textOrHex(value + end, hex && hex + end, VALUE_LENGTH)) : h('span.muted', 'empty');
}

function claimOf({lock, lock_hex: hex, mode, token, waits}) {
  const standing = token === undefined ? '' : ` · ${waits ? 'waits' : `token ${token}`}`;
  return lock && [lockLink({name: lock, name_hex: hex}), h('small.muted', modeName(mode) + standing)];
}

function childrenOf({name, name_hex: hex, children}, {scope}) {
  const below = hex ? {prefix_hex: `${hex}2f`} : {prefix: `${name}/`};
  const href = addressOf('keys', {space: 'tree', scope, ...below});
  return children > 0 && h('small', h('a', {href, 'data-row': true}, count(children, 'child', 'children')));
}

function row(key, place) {
  const {session, created_revision: created, modified_revision: modified} = key;
  return h('tr', {'data-key': key.name_hex ? `x${key.name_hex}` : `n${key.name}`},
    h('th.key', {scope: 'row'}, h('span.name', lockName(key)), ' ', KINDS[key.kind] && badge(...KINDS[key.kind]),
      childrenOf(key, place)),
    cell('who', null, valueOf(key)),
    cell('claim', 'lock', claimOf(key)),
    cell('lease', 'lease', session && h('a', {href: addressOfSession(session)}, String(session))),
    cell('revision', 'revision', String(modified), created !== modified && h('small', `created ${created}`)));
}

function pager({more, next, next_hex: nextHex}, place, {isFirstPage}) {
  const link = (text, page) => h('a.button', {href: addressOf('keys', {...place, ...page})}, text);
  return (more || !isFirstPage) && h('nav.pager', {'aria-label': 'Pages of keys'},
    !isFirstPage && link('First page'),
    more && link('Next page', nextHex ? {after_hex: nextHex} : {after: next}));
}

// Every path of the tree begins with a slash, which the reader need not type.
function filterOf({prefix = '', prefix_hex: hex}, {space, scope}) {
  if (hex) return {prefix_hex: hex};
  const typed = (space === 'tree' && !prefix.startsWith('/') ? '/' : '') + prefix.trimEnd().replace(/\*$/, '');
  return {prefix: scope.startsWith(typed) ? scope : typed};
}

export function showKeys({parameters, signal, onShown}) {
  const list = byId('keys');
  const {after, after_hex: afterHex, ...place} = parameters;
  const space = Object.hasOwn(SPACES, parameters.space) ? parameters.space : 'flat';
  const scope = scopeOf(parameters);
  bindSearch(byId('keys-search'), {text: parameters.prefix, scope, signal},
    (to) => addressOf('keys', {space: parameters.space, prefix: to.text, scope: to.scope}));
  update(byId('spaces'), Object.entries(SPACES).map(([one, text]) => {
    const href = addressOf('keys', {space: one, scope: parameters.scope});
    return h('a', {href, 'aria-current': one === space && 'true'}, text);
  }));
  if (scope === undefined) return update(list, empty('You may not read any keys.'));

  const query = {space, ...filterOf(parameters, {space, scope}), after, after_hex: afterHex, limit: PAGE_ROWS};
  const read = reader('api/v1/keys', query, byId('keys-notice'));
  return pollList(list, read, signal, (answer, {isFirst}) => {
    const rows = answer.keys.map((key) => row(key, place));
    update(list, rows.length > 0 ? table('keys', 'Keys', COLUMNS, rows) : empty('There are no such keys.'),
      pager(answer, place, {isFirstPage: !after && !afterHex}));
    if (isFirst && parameters.prefix) announce(`${count(rows.length, 'key')}${answer.more ? ' and more' : ''} found`);
    onShown();
  });
}
