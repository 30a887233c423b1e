// Starts the console, and shows the view that the address names. A view is a function
// `show({parameters, signal, onShown})`: it keeps its part of the page up to date until `signal` aborts,
// and calls `onShown` each time that it has drawn.
import {caller} from './caller.js';
import {byId} from './dom.js';
import {setPageTitle, watchHealth} from './health/health.js';
import {listenToKeys} from './keys.js';
import {presentRoute} from './route.js';
import {plainText} from './text.js';
import {showActivity} from './views/activity.js';
import {showKeys} from './views/keys.js';
import {showLock} from './views/lock.js';
import {showLocks} from './views/locks.js';
import {showSession} from './views/session.js';
import {showAccount, showSignIn} from './views/sign_in.js';

const PLACES_MAX = 100;
// The views that the bar at the top links to.
const LISTS = ['locks', 'activity', 'keys'];
const VIEWS = {
  'locks': {show: showLocks, title: () => 'Locks'},
  'lock': {show: showLock, title: ({name}) => plainText(name ?? 'Lock', 60)},
  'session': {show: showSession, title: ({id}) => `Session ${id}`},
  'activity': {show: showActivity, title: () => 'Activity'},
  'keys': {show: showKeys, title: () => 'Keys'},
  'sign-in': {show: showSignIn, title: () => 'Sign in'},
  'unknown': {show: () => {}, title: () => 'No such page'},
};

// Where the reader was on each page that they have left.
const places = new Map();
let shown = null;

function viewOf({page, parameters}) {
  if (caller.mustSignIn()) return 'sign-in';
  if (page === 'lock' && !parameters.name && !parameters.name_hex) return 'unknown';
  if (page === 'session' && !/^[1-9][0-9]*$/.test(parameters.id ?? '')) return 'unknown';
  return Object.hasOwn(VIEWS, page || 'locks') ? page || 'locks' : 'unknown';
}

function leave() {
  shown.ended.abort();
  places.delete(shown.address);
  places.set(shown.address, {top: scrollY, row: document.activeElement.closest('tr')?.dataset.key});
  if (places.size > PLACES_MAX) places.delete(places.keys().next().value);
  if (LISTS.includes(shown.view)) {
    byId('back').href = shown.address;
    byId('back').textContent = `← ${VIEWS[shown.view].title()}`;
  }
}

// Returns what puts the reader back where they were, once the rows are there and unless they have
// gone elsewhere meanwhile.
function arrive(element, place) {
  const heading = element.querySelector('h1');
  heading.focus({preventScroll: true});
  scrollTo(0, 0);
  return () => {
    if (!place || document.activeElement !== heading || scrollY !== 0) return;
    scrollTo(0, place.top);
    const row = [...element.querySelectorAll('tr')].find((one) => place.row && one.dataset.key === place.row);
    row?.querySelector('[data-row]')?.focus();
  };
}

function showPage() {
  if (!caller.isKnown()) return;
  const route = presentRoute();
  const view = viewOf(route);
  const former = shown;
  if (former) leave();
  shown = {view, address: location.hash || '#/', ended: new AbortController()};

  for (const name of Object.keys(VIEWS)) byId(`view-${name}`).hidden = name !== view;
  for (const name of LISTS) byId(`to-${name}`).ariaCurrent = name === view ? 'page' : null;
  setPageTitle(VIEWS[view].title(route.parameters));

  const staysPut = !former || former.view === view &&
    (former.address === shown.address || document.activeElement.closest('.tools'));
  let returnToPlace = staysPut ? null : arrive(byId(`view-${view}`), places.get(shown.address));
  const onShown = () => {
    returnToPlace?.();
    returnToPlace = null;
  };
  VIEWS[view].show({parameters: route.parameters, signal: shown.ended.signal, onShown});
}

// Nothing that was read with the former rights stays, not even until the first answer or in a hidden view.
function beginAnew() {
  for (const element of document.querySelectorAll('[data-private]')) element.replaceChildren();
  showAccount();
  showPage();
}

// A click anywhere in a row opens its lock, unless it selects text.
function openRow({target}) {
  if (target.closest('a, button') || !getSelection().isCollapsed) return;
  const link = target.closest('tr')?.querySelector('a[data-row]');
  link?.focus();
  link?.click();
}

byId('unloaded').remove();
history.scrollRestoration = 'manual';
addEventListener('hashchange', showPage);
addEventListener('click', openRow);
caller.addEventListener('change', beginAnew);
listenToKeys();
watchHealth();
