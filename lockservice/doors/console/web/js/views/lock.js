// One lock: its holders, its queue, a deadlock that it is part of, and its history.
import {caller} from '../caller.js';
import {byId, h, onAction, replace, update} from '../dom.js';
import {poll} from '../poll.js';
import {addressOfLock, nameOf} from '../route.js';
import {count, duration, number, userText} from '../text.js';
import {askToBreak} from './break.js';
import {showEvents} from './events.js';
import {
  ageShower, badge, cell, empty, lockName, modeName, reader, stateBadge, table, termsOf, timeLeft, who,
} from './parts.js';

const ROWS_MAX = 100;
const REST_MS = 1000;
const NOTE_LENGTH = 2000;
const STATE_HINTS = {
  reserved: 'It is reserved for a request that waits for another name.',
  durable: 'It outlives its session, and ends only by a release or a break.',
  left: 'Its session has ended. It stays until its owner comes back, or it is broken.',
  broken: 'It cannot be renewed, and ends when its time is over.',
  lingering: 'It is over, but a lock-delay or a min-hold keeps others out.',
};

function howHeld({holders, holding, unknown_recipe: isUnknown}) {
  const oldest = holders.find((hold) => !['reserved', 'lingering'].includes(hold.state));
  if (!oldest) return 'Not held, but not free.';
  const age = duration(oldest.age_seconds * 1000);
  if (!isUnknown) return `Held${holding > 1 ? ` by ${number(holding)}, the oldest` : ''} for ${age}.`;
  const first = holding > 1 ? ', the first' : '';
  return `An unknown recipe has ${count(holding, 'contender')} in line${first} for ${age}.`;
}

function summaryOf(lock) {
  const {free, waiting, waiters} = lock;
  if (free) return 'Free: nobody holds it, and nobody waits.';
  const held = howHeld(lock);
  if (waiters.length === 0) return `${held} Nobody ${lock.unknown_recipe ? 'else ' : ''}waits.`;
  const first = `${waiting > 1 ? ', the first' : ''} for ${duration(waiters[0].age_seconds * 1000)}`;
  return [`${held} `, h('strong', `${count(waiting, 'client is', 'clients are')} waiting${first}.`)];
}

const keyOf = (hold) => `${hold.token} ${hold.session} ${hold.mode}`;

function placeInLine(hold, {holders}) {
  const ahead = holders.filter((other) => other.token < hold.token).length;
  const place = ahead === 0 ? badge('good', 'first in line') : badge('unknown', `behind ${count(ahead, 'other')}`);
  return h('small.hint.line', place);
}

function holdRow(hold, {lock, age}) {
  // A break without a token would hit all grants.
  const mayBreak = caller.mayBreak(lock.name) && hold.token !== 0;
  return h('tr', {'data-key': keyOf(hold)},
    cell('who', null, who(hold, NOTE_LENGTH), lock.unknown_recipe && placeInLine(hold, lock), termsOf(hold),
      hold.durable_owner && h('small.muted', 'durable owner ', userText(hold.durable_owner)),
      STATE_HINTS[hold.state] && h('small.hint', stateBadge(hold.state), ' ', STATE_HINTS[hold.state])),
    cell('mode', null, hold.places?.length ? count(hold.places.length, 'permit') : modeName(hold.mode),
      hold.count > 1 && h('small.muted', ` entered ${number(hold.count)} times`)),
    cell('age', 'held', age(keyOf(hold), hold.age_seconds)),
    cell('left', 'time left', timeLeft(hold, hold.state)),
    cell('token', 'token', hold.token !== 0 && String(hold.token)),
    cell('act', null, mayBreak && h('button.small', {'type': 'button', 'data-action': 'break', 'data-row': true,
      'aria-label': `Break grant ${hold.token}`}, 'Break…')));
}

function waiterRow(waiter, at, age) {
  const key = `${waiter.session} ${waiter.mode} ${waiter.note.slice(0, 40)}`;
  return h('tr', {'data-key': key},
    cell('place', null, String(at + 1)),
    cell('who', null, who(waiter, NOTE_LENGTH)),
    cell('mode', null, waiter.permits ? count(waiter.permits, 'permit') : modeName(waiter.mode),
      waiter.upgrades && h('small.muted', ' as an upgrade')),
    cell('age', 'waiting', age(key, waiter.age_seconds)));
}

function deadlockOf({deadlock}) {
  const linkOf = (link, at) => h('li', `Session ${link.session} waits for `,
    h('a.name', {href: addressOfLock(link)}, lockName(link)),
    `, where session ${deadlock[(at + 1) % deadlock.length].session} is in its way.`);
  return deadlock.length > 0 && h('div.notice.bad',
    h('strong', 'Deadlock: these sessions wait for each other. End one of them, or break one of these locks.'),
    h('ol', deadlock.map(linkOf)));
}

function section(title, {all, shown, aside}, content) {
  const note = all > shown ? `the first ${shown} of ${number(all)}` : aside;
  return h('section', {'aria-label': title}, h('div.title', h('h2', title), h('span.muted', note)), content);
}

function draw(lock, age) {
  const {holders, waiters} = lock;
  const [title, whose, since] = lock.unknown_recipe ? ['Contenders', 'Who', 'In line for'] :
    ['Holders', 'Held by', 'Held for'];
  const holdColumns = {who: whose, mode: 'Mode', age: since, left: 'Time left', token: 'Token',
    act: h('span.unseen', 'Action')};
  const waitColumns = {place: 'Place', who: 'Who', mode: 'Wants', age: 'Waiting for'};
  update(byId('lock-name'), lockName(lock));
  update(byId('lock-summary'), summaryOf(lock));
  update(byId('lock'), deadlockOf(lock),
    !lock.free && section(title,
      {all: lock.holding, shown: holders.length, aside: lock.limit ? `${count(lock.limit, 'permit')} in all` : ''},
      holders.length === 0 ? empty('Nobody holds it.') :
        table('holds', title, holdColumns, holders.map((hold) => holdRow(hold, {lock, age})))),
    waiters.length > 0 && section('Queue', {all: lock.waiting, shown: waiters.length},
      table('queue', 'Queue', waitColumns, waiters.map((waiter, at) => waiterRow(waiter, at, age)))));
}

let latest = null;
let shown = null;  // the signal of the page that `latest` is on

onAction(byId('lock'), 'break', async (button) => {
  const hold = latest.holders.find((one) => keyOf(one) === button.closest('tr').dataset.key);
  const page = shown;
  const outcome = hold ? await askToBreak(latest, hold) : 'That grant has ended already.';
  if (!outcome || page.aborted) return;
  replace(byId('lock-outcome'), outcome);
  byId('lock-outcome').hidden = false;
  byId('lock-outcome').focus();
});

export function showLock({parameters, signal, onShown}) {
  const name = nameOf(parameters);
  const read = reader('api/v1/lock', {...name, limit: ROWS_MAX}, byId('lock-notice'));
  const age = ageShower();
  byId('lock-name').replaceChildren(userText(name.name ?? name.name_hex));
  byId('lock-summary').replaceChildren();
  byId('lock').replaceChildren();
  byId('lock-outcome').hidden = true;
  signal.addEventListener('abort', () => byId('break').close());

  const hurry = poll(signal, REST_MS, async () => {
    const lock = await read(signal);
    if (!lock) return;
    [latest, shown] = [lock, signal];
    draw(lock, age);
    onShown();
  }, {restMsMax: 5 * REST_MS});
  showEvents({list: byId('history'), status: byId('history-state'), filter: name, place: name, signal, onEvent: hurry});
}
