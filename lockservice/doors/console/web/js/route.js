// Addresses. All that decides what a page shows stands behind the '#', so it can be sent to others:
//
//   #/?search=report&sort=age     #/lock?name=jobs/report     #/session?id=13     #/activity?prefix=jobs/
//   #/keys?space=tree&prefix=/jobs/
import {queryOf} from './api.js';

export function addressOf(page, parameters = {}) {
  return [`#/${page}`, queryOf(parameters)].filter(Boolean).join('?');
}

export function presentRoute() {
  const [, page, query] = location.hash.match(/^#?\/?([^?]*)\??(.*)$/s);
  return {page, parameters: Object.fromEntries(new URLSearchParams(query))};
}

// The parameters that name a lock. A name that is not UTF-8 goes by its bytes.
export const nameOf = ({name, name_hex: hex}) => (hex ? {name_hex: hex} : {name});
export const addressOfSession = (id) => addressOf('session', {id});
export const addressOfLock = (lock) => addressOf('lock', nameOf(lock));
