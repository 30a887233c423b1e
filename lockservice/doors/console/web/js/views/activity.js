// The events of all locks, of a prefix, or of one name.
import {byId, h, replace, update} from '../dom.js';
import {addressOf, addressOfLock, nameOf} from '../route.js';
import {userText} from '../text.js';
import {showEvents} from './events.js';
import {empty} from './parts.js';
import {bindSearch, scopeOf} from './search.js';

export function showActivity({parameters, signal, onShown}) {
  const {before, ...place} = parameters;
  const scope = scopeOf(parameters);
  const isOfOneLock = Boolean(parameters.name || parameters.name_hex);
  replace(byId('activity-title'), isOfOneLock ? ['History of ',
    h('a.name', {href: addressOfLock(parameters)}, userText(parameters.name_hex ?? parameters.name))] : 'Activity');
  bindSearch(byId('activity-search'), {text: parameters.prefix, scope, signal},
    (to) => addressOf('activity', {prefix: to.text, scope: to.scope}));
  if (scope === undefined) {
    update(byId('activity-state'));
    return update(byId('activity'), empty('You may not read any locks.'));
  }
  const typed = (parameters.prefix ?? '').trimEnd().replace(/\*$/, '');
  const names = isOfOneLock ? nameOf(parameters) : {prefix: scope.startsWith(typed) ? scope : typed};
  return showEvents(
    {list: byId('activity'), status: byId('activity-state'), filter: {...names, before}, place, signal, onShown});
}
