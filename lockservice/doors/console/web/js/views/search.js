// A search form, whose text and scope live in the address.
import {caller} from '../caller.js';
import {h, update} from '../dom.js';
import {plainText} from '../text.js';

const TYPING_PAUSE_MS = 200;

// The prefix within which a reader looks: '' if they may read all names, and undefined if none.
export function scopeOf({scope}) {
  return caller.readable().includes(scope) ? scope : caller.readable()[0];
}

// Shows `text` and `scope` in the form, and goes to `addressFor({text, scope})` when the reader changes
// them. The scope is left out for readers who have no choice.
export function bindSearch(form, {text = '', scope, signal}, addressFor) {
  const [box, select] = [form.querySelector('input'), form.querySelector('select')];
  // After an address that came from typing, the box may hold further letters already.
  const isTyped = form.dataset.went === location.hash;
  delete form.dataset.went;
  if (!isTyped) box.value = text;
  select.hidden = !scope;
  update(select, caller.readable().map((prefix) => h('option', {value: prefix}, `${plainText(prefix, 40)}*`)));
  select.value = scope;

  let timer = 0;
  // One search is one step back, however many pauses there were in typing it.
  const go = () => {
    clearTimeout(timer);
    const address = addressFor({text: box.value, scope: select.length > 1 ? select.value : null});
    if (box.value === text && select.value === scope) return;
    if (text && box.value) location.replace(address);
    else location.assign(address);
    form.dataset.went = location.hash;
  };
  const goSoon = () => {
    clearTimeout(timer);
    timer = setTimeout(go, TYPING_PAUSE_MS);
  };
  if (box.value !== text) goSoon();
  signal.addEventListener('abort', () => clearTimeout(timer));
  box.addEventListener('input', goSoon, {signal});
  select.addEventListener('change', go, {signal});
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    go();
  }, {signal});
}
