// The dialog that breaks one grant. It sends the grant's token, so it never hits a successor that got
// the lock while the reader was typing.
import {call} from '../api.js';
import {byId, h, update} from '../dom.js';
import {nameOf} from '../route.js';
import {duration, plainText, sentence} from '../text.js';
import {lockName, who} from './parts.js';

const REASON_BYTES_MAX = 1024;

// A hold whose end no session or lease bounds has nothing to wait for.
const hasNoSession = (hold) => ['left', 'lingering'].includes(hold.state);
const isEndless = (hold) => Boolean(hold.door) && hold.door !== 'native' && hold.ttl_seconds === undefined;

function effectOf({waiters, unknown_recipe: isUnknown}, hold, {isAtOnce}) {
  const queue = waiters.length > 0 ? ' Then the queue moves on.' : '';
  const next = isUnknown ? ' Other contenders keep their places in line.' : queue;
  if (isAtOnce || hasNoSession(hold)) return `The grant ends at once, on all of its names.${next}`;
  const left = hold.ttl_seconds === undefined ? 'one TTL of its session' : duration(hold.ttl_seconds * 1000);
  return `The holder can renew no more, and the grant ends within about ${left}, on all of its names.${next} ` +
    'Other locks of the same session end with it, unless they are durable.';
}

function describe(lock, hold) {
  const isAtOnce = byId('break-at-once').checked;
  update(byId('break-effect'), effectOf(lock, hold, {isAtOnce}));
  update(byId('break-submit'), isAtOnce ? 'Break at once' : 'Break');
  update(byId('break-warning'), isAtOnce && h('p.notice.bad',
    h('strong', 'Two clients may then believe that they hold this lock. '),
    'Do this only if you know that the holder is dead, or if the protected resource checks tokens.'));
}

// What to tell the reader. It throws a Failure if the dialog should stay open.
async function send(lock, hold, reason) {
  const body = {...nameOf(lock), token: hold.token, reason, at_once: byId('break-at-once').checked};
  try {
    const {holds_left: left} = await call('api/v1/break', {body});
    return `Grant ${hold.token} is broken. ${left > 0 ? 'It ends when its time is over.' : 'It has ended.'}`;
  } catch (failure) {
    if (failure.status === 404) return `Grant ${hold.token} had ended already, so nothing was broken.`;
    throw failure;
  }
}

function failureText({status, message}) {
  const isUnknown = status === 0 || status === 504;
  return isUnknown ? 'No answer came, so the break may or may not have happened. It is safe to try again.' :
    sentence(`nothing was broken: ${plainText(message)}`);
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
  update(byId('break-title'), `Break grant ${hold.token}?`);
  update(byId('break-grant'),
    h('dt', 'Lock'), h('dd.name', lockName(lock)),
    h('dt', lock.unknown_recipe ? 'Contender' : 'Held by'), h('dd.who', who(hold, 200)),
    h('dt', lock.unknown_recipe ? 'In line for' : 'Held for'), h('dd', duration(hold.age_seconds * 1000)),
    h('dt', 'Token'), h('dd', String(hold.token)));
  update(byId('break-error'));
  describe(lock, hold);
}

// The dialog's latest use. A browser fires "close" a frame late, when quick keys may have opened the dialog again.
let latestUse = null;

// Gives a sentence about the outcome, or null if the reader has cancelled.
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
    update(byId('break-error'), complaintAbout(reason));
    if (isSending || complaintAbout(reason)) return;
    isSending = true;
    outcome = 'The break was sent, and may have happened. The history shows whether it has.';
    update(byId('break-submit'), 'Breaking…');
    try {
      outcome = await send(lock, hold, reason);
      if (!ended.signal.aborted) dialog.close();
    } catch (failure) {
      if (ended.signal.aborted) return;
      outcome = null;
      update(byId('break-error'), failureText(failure));
      describe(lock, hold);
    }
    isSending = false;
  }

  fill(lock, hold);
  on('break-form', 'submit', submit);
  on('break-reason', 'input', () => update(byId('break-error')));
  on('break-at-once', 'change', () => describe(lock, hold));
  on('break-cancel', 'click', () => dialog.close());
  on('break', 'close', () => dialog.open || ended.abort());
  dialog.showModal();
  return new Promise((resolve) => ended.signal.addEventListener('abort', () => resolve(outcome)));
}
