// Signing in with a token, and who is signed in.
import {hasToken} from '../api.js';
import {caller, signIn, signOut} from '../caller.js';
import {byId, h, onAction, update} from '../dom.js';
import {presentRoute} from '../route.js';
import {plainText, sentence, userText} from '../text.js';

// Where a reader was who chose to sign in.
let cameFrom = '#/';
addEventListener('hashchange', ({oldURL}) => {
  if (presentRoute().page === 'sign-in') cameFrom = new URL(oldURL).hash || '#/';
});
onAction(byId('account'), 'sign-out', signOut);

export function showAccount() {
  update(byId('account'),
    caller.user() && h('span.user', h('span.unseen', 'Signed in as '), userText(caller.user(), 40)),
    hasToken() && h('button.small', {'type': 'button', 'data-action': 'sign-out'}, 'Sign out'),
    !hasToken() && caller.couldDoMore() && !caller.mustSignIn() && h('a.button.small', {href: '#/sign-in'}, 'Sign in'));
}

async function submit(event) {
  event.preventDefault();
  const token = byId('token').value.trim();
  if (!/^[!-~]+$/.test(token)) {
    return update(byId('sign-in-error'), 'A token has no spaces or accents. Copy it again.');
  }
  update(byId('sign-in-error'));
  try {
    await signIn(token);
  } catch (failure) {
    byId('token').select();
    return update(byId('sign-in-error'),
      failure.status === 401 ? 'The server does not know this token.' : sentence(plainText(failure.message)));
  }
  byId('token').value = '';
  return presentRoute().page === 'sign-in' && location.replace(cameFrom);
}

function why() {
  if (caller.wasRefused()) return 'The server no longer accepts your token. Sign in with a new one.';
  return caller.mustSignIn() ? 'This cluster shows its locks only to its users.' : 'A user may see or do more.';
}

export function showSignIn({signal}) {
  byId('sign-in').hidden = caller.needsCertificate();
  byId('sign-in-certificate').hidden = !caller.needsCertificate();
  update(byId('sign-in-why'), why());
  update(byId('sign-in-error'));
  byId('sign-in-plain').hidden = isSecureContext;
  byId('sign-in').addEventListener('submit', submit, {signal});
  byId('token').focus();
}
