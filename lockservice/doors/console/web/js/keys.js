// The keyboard. The dialog "help" in index.html lists what each key does.
import {byId} from './dom.js';

const inView = (selector) => [...document.querySelectorAll(`main > :not([hidden]) ${selector}`)];
const searchBox = () => inView('input[type=search]')[0];

// Each action returns false if it leaves the key to the browser.
function step(by) {
  const rows = inView('[data-row]');
  const at = rows.indexOf(document.activeElement);
  const firstSeen = rows.find((row) => row.getBoundingClientRect().top >= 0);
  const next = at === -1 ? by > 0 && firstSeen : rows[at + by] ?? (by < 0 && searchBox());
  if (!next) return false;
  next.focus();
  next.closest('tr')?.scrollIntoView({block: 'nearest'});
  return true;
}

function search() {
  if (!searchBox()) {
    addEventListener('hashchange', () => searchBox()?.focus(), {once: true});
    location.hash = '#/';
  }
  searchBox()?.focus();
  searchBox()?.select();
}

function escape() {
  const box = searchBox();
  if (box?.value) {
    box.value = '';
    box.form.requestSubmit();
  } else if (box) {
    document.activeElement.blur();
  } else {
    inView('.back a')[0]?.click();
  }
}

function askToBreak() {
  const buttons = inView('[data-action=break]');
  const button = buttons.find((one) => one === document.activeElement) ?? buttons[0];
  button?.focus();
  button?.click();
}

const EVERYWHERE = {ArrowDown: () => step(1), Escape: escape};
const OUTSIDE_FIELDS = {
  ...EVERYWHERE,
  'ArrowUp': () => step(-1),
  'j': () => step(1),
  'k': () => step(-1),
  '/': search,
  '?': () => byId('help').showModal(),
  'l': () => byId('to-locks').click(),
  'a': () => byId('to-activity').click(),
  'v': () => byId('to-keys').click(),
  'b': askToBreak,
  't': () => byId('theme').click(),
};

function onKey(event) {
  const isChord = (event.ctrlKey || event.metaKey || event.altKey) && !event.getModifierState('AltGraph');
  const isTheBrowsers = isChord || event.isComposing || (event.shiftKey && event.key.startsWith('Arrow'));
  if (isTheBrowsers || document.querySelector('dialog[open]') || event.target.matches('select')) return;
  const act = (event.target.matches('input') ? EVERYWHERE : OUTSIDE_FIELDS)[event.key];
  if (act && act() !== false) event.preventDefault();
}

export function listenToKeys() {
  addEventListener('keydown', onKey);
  byId('to-help').addEventListener('click', () => byId('help').showModal());
  byId('help-close').addEventListener('click', () => byId('help').close());
}
