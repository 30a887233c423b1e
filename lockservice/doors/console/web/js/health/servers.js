// The servers' cards.
import {h} from '../dom.js';
import {sinceShower} from '../since.js';
import {size, userText} from '../text.js';
import {LOG_PERCENT_WARNED, isDown, isReplica, logPercent, stateOf, votes} from './verdict.js';

function standingOf(server) {
  if (server.role === 'failed') return ['bad', 'Failed'];
  if (isDown(server)) return ['bad', 'Down'];
  if (server.health === 'unknown') return ['unknown', 'Asking…'];
  const state = stateOf(server);
  if (state && !state.passes) return [state.level, state.word];
  if (server.member_role === 'learner') return ['warn', 'Joining'];
  if (server.member_role === 'leaving') return ['warn', 'Leaving'];
  if (state) return [state.level, state.word];
  if (isReplica(server) && server.leader !== undefined) return ['good', 'Read replica'];
  if (server.role === 'leader') return ['good', 'Leader'];
  return server.leader === undefined || server.role === 'candidate' ? ['warn', 'No leader'] : ['good', 'Follower'];
}

// The card says the address already.
const troubleOf = ({trouble = 'no answer', address}) =>
  trouble.replaceAll(`${address}: `, '').replace('unavailable: ', '');

const since = sinceShower();

function detailOf(server) {
  if (server.health === 'down') {
    return [server.down_seconds !== undefined && h('span.trouble', since(server.id, server.down_seconds)),
      h('span.trouble', userText(troubleOf(server), 200))];
  }
  if (server.health === 'unknown') return null;
  if (server.verdict?.reason) return h('span.trouble', userText(server.verdict.reason, 200));
  const share = server.log_bytes_max ? ` (${logPercent(server)} %)` : '';
  return h(logPercent(server) >= LOG_PERCENT_WARNED ? 'span.trouble' : 'span.routine',
    `log ${size(server.log_bytes)}${share}`);
}

// Most servers vote and have no priority, so that goes without saying.
const placeOf = (server) => [
  !votes(server) && h('span', 'no vote'),
  server.priority > 0 && h('span', `priority ${server.priority}`)];

// Old data says nothing about health, so its cards have no colour.
export function serverCard(server, {isOld}) {
  const [level, word] = standingOf(server);
  return h('li.card', {'data-key': server.id, 'data-level': isOld ? 'unknown' : level},
    h('span.sign', {'aria-hidden': 'true'}),
    h('strong', userText(server.name)),
    h('span.standing', isOld ? `Was: ${word.toLowerCase()}` : word),
    h('span.self', server.self && 'this page'),
    h('span.detail', h(isDown(server) ? 'span' : 'span.routine', userText(server.address)), placeOf(server),
      detailOf(server)));
}
