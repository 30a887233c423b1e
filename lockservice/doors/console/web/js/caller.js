// Who the reader is and what they may do, as the server says. The console uses this only to offer
// what will work: the server checks every request itself.
import {call, hasToken, keepToken} from './api.js';

const NOBODY = {anonymous: true, rights: {read: [], take: [], break: [], administer: false}};

let whoami = null;
let wasRefused = false;

// It gets the event "change".
export const caller = Object.assign(new EventTarget(), {
  isKnown: () => whoami !== null,
  user: () => (whoami.anonymous ? null : whoami.user),
  // The token that the reader signed in with is accepted no more.
  wasRefused: () => wasRefused,
  // The server has TLS and no access file, so it takes no token.
  needsCertificate: () => whoami.needsCertificate === true,
  mayBreak: (name) => whoami.rights.break.some((prefix) => name.startsWith(prefix)),
  // A prefix within `scope` whose names may be taken, or undefined if there is none.
  takableIn(scope) {
    const {take, administer} = whoami.rights;
    if (administer || take.some((prefix) => scope.startsWith(prefix))) return scope;
    return take.find((prefix) => prefix.startsWith(scope));
  },
  maySeeCluster: () => whoami.rights.administer || caller.readable().includes(''),
  mustSignIn: () => wasRefused || (whoami.anonymous && caller.readable().length === 0),
  couldDoMore: () => whoami.anonymous && !whoami.rights.break.includes(''),
  // The prefixes that may be read, without those that another one covers.
  readable() {
    const {read, take, break: breaks} = whoami.rights;
    const all = [...new Set([...read, ...take, ...breaks])].sort();
    return all.filter((prefix) => !all.some((other) => other !== prefix && prefix.startsWith(other)));
  },
});

function become(next, {isRefused = false} = {}) {
  const isSame = JSON.stringify(next) === JSON.stringify(whoami) && isRefused === wasRefused;
  [whoami, wasRefused] = [next, isRefused];
  if (!isSame) caller.dispatchEvent(new Event('change'));
}

// Signing in or out makes the answers that are on their way worthless.
let turn = 0;

export async function askWhoami(options) {
  const askedIn = turn;
  try {
    const answer = await call('api/v1/whoami', options);
    if (askedIn === turn) become(answer, {isRefused: wasRefused});
  } catch (failure) {
    if (failure.status !== 401) throw failure;
    if (askedIn !== turn) return;
    const isRefused = wasRefused || hasToken();
    keepToken(null);
    become(failure.code === 'needs_certificate' ? {...NOBODY, needsCertificate: true} : NOBODY, {isRefused});
  }
}

// Throws a Failure, and keeps the former token, unless the server knows this one.
export async function signIn(token) {
  const answer = await call('api/v1/whoami', {bearer: token});
  turn += 1;
  keepToken(token);
  become(answer);
}

// Loading the page again leaves nothing behind that only the former user may see.
export function signOut() {
  keepToken(null);
  location.reload();
}
