// What the list shows while no lock is held: how to take one, if the reader may.
import {hasToken} from '../api.js';
import {caller} from '../caller.js';
import {h} from '../dom.js';
import {ownAddress} from '../health/health.js';
import {userText} from '../text.js';

const quoted = (word) => (/^[\w/:.=@-]+$/.test(word) ? word : `'${word.replaceAll('\'', '\'\\\'\'')}'`);

function howToTake(prefix) {
  const name = `${prefix}hello`;
  const curl = [
    'curl', quoted(new URL('api/v1/acquire', location.href).href),
    hasToken() && '-H "Authorization: Bearer $TOKEN"',
    prefix ? '--data-urlencode' : '-d', quoted(`name=${name}`), '-d ttl=60s -d note=first-try',
  ];
  const lockctl = ownAddress() ? `lockctl --endpoints ${quoted(ownAddress())}` : 'lockctl';
  return [
    h('p', 'Take one for a minute, and it appears here:'),
    h('pre', h('code', userText(curl.filter(Boolean).join(' '), 2048))),
    h('p', 'Or hold one for as long as a command runs:'),
    h('pre', h('code', userText(`${lockctl} run ${quoted(name)} -- sleep 60`, 2048))),
  ];
}

// `scope` is the prefix that the reader looks at.
export function welcome(scope) {
  const prefix = caller.takableIn(scope);
  const mayTake = prefix !== undefined;
  return h('div.card.welcome',
    h('h3', scope ? ['No lock that begins with ', userText(scope), ' is held'] : 'No lock is held'),
    ...(mayTake ? howToTake(prefix) : []),
    h('p.muted',
      mayTake ? 'ZooKeeper, Redis, etcd and Consul clients take the same locks. ' : 'Locks appear here when they are taken. ',
      h('a', {href: '#/activity'}, 'The activity'), ' shows those that were held before.'));
}
