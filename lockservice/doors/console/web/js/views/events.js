// A live table of events, for the activity and for a lock's history. New rows come in at the top, so
// they are held back while that would move what the reader is looking at.
import {h, isInUse, update} from '../dom.js';
import {addressOf, addressOfSession} from '../route.js';
import {clock, duration, textOrHex, userText} from '../text.js';
import {follow} from './feed.js';
import {badge, cell, empty, failureNotice, lockLink, modeName, origin, table} from './parts.js';

const DRAW_EVERY_MS = 250;
const CHANGES = {
  'granted': ['good', 'granted'],
  'released': ['unknown', 'released'],
  'expired': ['warn', 'expired'],
  'taken-over': ['unknown', 'taken over'],
  'removed': ['bad', 'removed'],
  'broken': ['bad', 'broken'],
  'left': ['warn', 'owner gone'],
  'cleared': ['unknown', 'delay over'],
};
const STATES = {
  connecting: ['unknown', 'Connecting…'],
  live: ['good', 'Live'],
  storm: ['warn', 'Very busy: only the newest, every few seconds'],
  waiting: ['warn', 'Waiting for the cluster'],
  lost: ['bad', 'Not live: trying again'],
  past: ['unknown', 'Older events'],
};

function detailOf({change, mode, detail, detail_hex: hex, held_seconds: held}) {
  const text = detail && textOrHex(detail, hex, change === 'granted' ? 120 : 1024);
  if (change === 'granted') return [text, mode !== 'exclusive' && h('span.muted', ` ${modeName(mode)}`)];
  const after = h('span.muted', `after ${held < 1 ? `${Math.round(held * 1000)} ms` : duration(held * 1000)}`);
  return text ? [change === 'left' ? 'Owner: ' : 'Reason: ', text, ' ', after] : after;
}

// Who took the lock, or who broke it.
function actorOf(event) {
  if (event.by) return h('small.muted.by', 'by ', userText(event.by));
  return event.change === 'granted' && h('small.muted.by', 'by ',
    h('a', {href: addressOfSession(event.session)}, `session ${event.session}`),
    event.origin && [' · ', origin(event)]);
}

function eventTable(events, {isOfOneLock}) {
  const ofMany = !isOfOneLock && {lock: 'Lock'};
  const columns = {time: 'Time', change: 'Event', ...ofMany, detail: 'Detail', token: 'Token'};
  return table('events', 'Events, the newest first', columns, events.map((event) =>
    h('tr', {'data-key': event.id},
      cell('time', null, h('time', {datetime: new Date(event.time).toISOString()}, clock(event.time))),
      cell('change', null, badge(...(CHANGES[event.change] ?? ['unknown', event.change]))),
      !isOfOneLock && cell('lock', null, lockLink(event)),
      cell('detail', null, detailOf(event), actorOf(event)),
      cell('token', 'token', String(event.token)))));
}

function contentOf({events, more, forgotten, isStale, failure}, {filter, place}) {
  if (events === null) return failure ? failureNotice(failure) : empty('Loading…');
  const link = (text, before) => h('a.button', {href: addressOf('activity', {...place, before})}, text);
  return [
    isStale && h('p.notice.warn', 'These events are one server\'s own copy. Newer ones may be missing.'),
    events.length > 0 ? eventTable(events, {isOfOneLock: filter.prefix === undefined}) : empty('No events are kept.'),
    h('div.pager',
      forgotten && !more && h('span.muted', 'Older events are forgotten.'),
      filter.before && link('Newest events'),
      more && events.length > 0 && link('Older events', events.at(-1).id)),
  ];
}

// `filter` goes to the server, and `place` holds the parameters of the activity that shows the same.
// `onEvent` is called when there is a new one.
export function showEvents({list, status, filter, place, signal, onShown, onEvent}) {
  let timer = 0;
  let drawn;  // the events that are on the page
  let isPaused = false;
  const feed = follow(filter, signal, () => {
    timer ||= setTimeout(draw, drawn ? DRAW_EVERY_MS : 0);
  });
  let newest = null;

  function draw({isAsked = false} = {}) {
    timer = 0;
    if (signal.aborted) return;
    if (feed.events?.[0]?.id !== newest) onEvent?.();
    newest = feed.events?.[0]?.id;
    const isHeld = drawn && !isAsked && (isPaused || isInUse(list) || list.getBoundingClientRect().top < 0);
    if (!isHeld) {
      update(list, contentOf(feed, {filter, place}));
      drawn = feed.events;
      if (drawn) onShown?.();
    }
    const isBehind = drawn?.[0]?.id !== newest;
    update(status,
      badge(...(isPaused ? ['unknown', 'Paused'] : STATES[feed.state])),
      !filter.before && h('button.small', {'type': 'button', 'data-key': 'pause'}, isPaused ? 'Resume' : 'Pause'),
      isBehind && !isPaused &&
        h('button.primary.floating', {'type': 'button', 'data-key': 'new'}, '↑ Show new events'));
  }

  status.addEventListener('click', ({target}) => {
    if (!target.matches('button')) return;
    isPaused = target.dataset.key === 'pause' && !isPaused;
    status.querySelector('[data-key=pause]').focus();
    draw({isAsked: !isPaused});
  }, {signal});
  // The reader may have let go of the list.
  for (const type of ['scroll', 'focusout', 'selectionchange']) {
    document.addEventListener(type, () => {
      if (drawn !== feed.events) timer ||= setTimeout(draw, DRAW_EVERY_MS);
    }, {signal});
  }
  list.replaceChildren();
  status.replaceChildren();
  draw();
}
