// The dialog that breaks one grant. It sends the grant's token, so it never hits a successor that got
// the lock while the reader was typing.
import {call} from '../api.js';
import {byId, h, replace} from '../dom.js';
import {nameOf} from '../route.js';
import {duration, plainText, sentence} from '../text.js';
import {lockName, who} from './parts.js';

const REASON_BYTES_MAX = 1024;
const EVENTS_MAX = 1000;
const SENT = 'The break was sent, and may have happened. The history shows whether it has.';
const OTHER_LOCKS = 'Other locks of the same session end too, unless they are durable.';

// By token, the reasons of the breaks that this tab has sent and that have got no answer.
const unanswered = new Map();

// A hold whose end no session or lease bounds has nothing to wait for.
const hasNoSession = (hold) => ['left', 'lingering'].includes(hold.state);
const isEndless = (hold) => Boolean(hold.door) && hold.door !== 'native' && hold.ttl_seconds === undefined;

function effectOf({waiters, unknown_recipe: isUnknown}, hold, {isAtOnce}) {
  const queue = waiters.length > 0 ? ' Then the queue moves on.' : '';
  const next = isUnknown ? ' Other contenders keep their places in line.' : queue;
  if (hasNoSession(hold)) return `The grant ends at once, on all of its names.${next}`;
  if (isAtOnce) return `The grant ends at once, on all of its names.${next} ${OTHER_LOCKS}`;
  const left = hold.ttl_seconds === undefined ? 'one TTL of its session' : duration(hold.ttl_seconds * 1000);
  return `The holder can renew no more, and the grant ends within about ${left}, on all of its names.${next} ` +
    OTHER_LOCKS;
}

function describe(lock, hold) {
  const isAtOnce = byId('break-at-once').checked;
  replace(byId('break-effect'), effectOf(lock, hold, {isAtOnce}));
  replace(byId('break-submit'), isAtOnce ? 'Break at once' : 'Break');
  replace(byId('break-warning'), isAtOnce && h('p.notice.bad',
    h('strong', 'Two clients may then believe that they hold this lock. '),
    'Do this only if you know that the holder is dead, or if the protected resource checks tokens.'));
}

// The server answers alike whether a grant was released or an earlier try has broken it. The history knows.
async function howItEnded(lock, {token}) {
  const query = {...nameOf(lock), limit: EVENTS_MAX, consistency: 'linearizable'};
  const page = await call('api/v1/history', {query}).catch(() => null);
  const events = page?.events.filter((event) => event.token === token) ?? [];
  const breaks = events.filter((event) => event.change === 'broken');
  if (breaks.some((event) => unanswered.get(token)?.includes(event.detail))) {
    return `Grant ${token} is broken: your earlier try has worked. It has ended.`;
  }
  if (breaks.length > 0) return `Grant ${token} was broken already, and has ended. The history says why.`;
  if (unanswered.has(token) && !events.some((event) => event.change === 'granted')) {
    return `Grant ${token} has ended, perhaps by your earlier try.`;
  }
  return `Grant ${token} had ended already, so nothing was broken.`;
}

const isUnanswered = ({status}) => status === 0 || status === 504;

// What to tell the reader. It throws a Failure if the dialog should stay open.
async function send(lock, hold, reason) {
  const body = {...nameOf(lock), token: hold.token, reason, at_once: byId('break-at-once').checked};
  try {
    const {holds_left: left} = await call('api/v1/break', {body});
    return `Grant ${hold.token} is broken. ${left > 0 ? 'It ends when its time is over.' : 'It has ended.'}`;
  } catch (failure) {
    if (failure.status === 404) return howItEnded(lock, hold);
    if (isUnanswered(failure)) unanswered.set(hold.token, [...unanswered.get(hold.token) ?? [], reason]);
    throw failure;
  }
}

function failureText(failure, {token}) {
  if (isUnanswered(failure)) return 'No answer came, so the break may or may not have happened. It is safe to try again.';
  const what = unanswered.has(token) ? 'your earlier try may have worked, but this one was refused' : 'nothing was broken';
  return sentence(`${what}: ${plainText(failure.message)}`);
}

function complaintAbout(reason) {
  if (reason === '') return 'Say why, for whoever reads the history later.';
  const isLong = new TextEncoder().encode(reason).length > REASON_BYTES_MAX;
  return isLong ? `Shorten the reason to ${REASON_BYTES_MAX} bytes.` : '';
}

function fill(lock, hold) {
  const isForced = hold.state === 'broken' || (isEndless(hold) && !hasNoSession(hold));
  byId('break-form').reset();
  byId('break-at-once').checked = isForced;
  byId('break-at-once').disabled = isForced;
  byId('break-at-once-label').hidden = hasNoSession(hold);
  replace(byId('break-title'), `Break grant ${hold.token}?`);
  replace(byId('break-grant'),
    h('dt', 'Lock'), h('dd.name', lockName(lock)),
    h('dt', lock.unknown_recipe ? 'Contender' : 'Held by'), h('dd.who', who(hold, 200)),
    h('dt', lock.unknown_recipe ? 'In line for' : 'Held for'), h('dd', duration(hold.age_seconds * 1000)),
    h('dt', 'Token'), h('dd', String(hold.token)));
  replace(byId('break-error'));
  describe(lock, hold);
}

// The dialog's latest use. A browser fires "close" a frame late, when quick keys may have opened the dialog again.
let latestUse = null;

// Gives a sentence about the outcome, or null if the reader has cancelled and nothing can have happened.
export function askToBreak(lock, hold) {
  const dialog = byId('break');
  const ended = new AbortController();
  latestUse?.abort();
  latestUse = ended;
  const on = (id, type, listener) => byId(id).addEventListener(type, listener, {signal: ended.signal});
  let outcome = null;
  let isSending = false;

  async function submit(event) {
    event.preventDefault();
    const reason = byId('break-reason').value.trim();
    replace(byId('break-error'), complaintAbout(reason));
    if (isSending || complaintAbout(reason)) return;
    isSending = true;
    outcome = SENT;
    replace(byId('break-submit'), 'Breaking…');
    try {
      outcome = await send(lock, hold, reason);
      if (!ended.signal.aborted) dialog.close();
    } catch (failure) {
      if (ended.signal.aborted) return;
      outcome = unanswered.has(hold.token) ? SENT : null;
      replace(byId('break-error'), failureText(failure, hold));
      describe(lock, hold);
    }
    isSending = false;
  }

  fill(lock, hold);
  on('break-form', 'submit', submit);
  on('break-reason', 'input', () => replace(byId('break-error')));
  on('break-at-once', 'change', () => describe(lock, hold));
  on('break-cancel', 'click', () => dialog.close());
  on('break', 'close', () => dialog.open || ended.abort());
  dialog.showModal();
  return new Promise((resolve) => ended.signal.addEventListener('abort', () => resolve(outcome)));
}
