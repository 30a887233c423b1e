// What the list shows while no lock is held: how to take one.
import {hasToken} from '../api.js';
import {h} from '../dom.js';
import {ownAddress} from '../health/health.js';
import {userText} from '../text.js';

const quoted = (word) => (/^[\w/:.=@-]+$/.test(word) ? word : `'${word.replaceAll('\'', '\'\\\'\'')}'`);

// `scope` is the prefix that the reader looks at.
export function welcome(scope) {
  const name = `${scope}hello`;
  const curl = [
    'curl', quoted(new URL('api/v1/acquire', location.href).href),
    hasToken() && '-H "Authorization: Bearer $TOKEN"',
    scope ? '--data-urlencode' : '-d', quoted(`name=${name}`), '-d ttl=60s -d note=first-try',
  ];
  const lockctl = ownAddress() ? `lockctl --endpoints ${quoted(ownAddress())}` : 'lockctl';
  return h('div.card.welcome',
    h('h3', scope ? ['No lock that begins with ', userText(scope), ' is held'] : 'No lock is held'),
    h('p', 'Take one for a minute, and it appears here:'),
    h('pre', h('code', userText(curl.filter(Boolean).join(' '), 2048))),
    h('p', 'Or hold one for as long as a command runs:'),
    h('pre', h('code', userText(`${lockctl} run ${quoted(name)} -- sleep 60`, 2048))),
    h('p.muted', 'Redis, etcd and Consul clients take the same locks. ',
      h('a', {href: '#/activity'}, 'The activity'), ' shows those that were held before.'));
}
