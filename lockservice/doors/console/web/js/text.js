// How texts, numbers and times are shown.
import {h} from './dom.js';

// Characters that show nothing, or that change how their neighbours are shown: controls, format
// characters such as those of bidirectional text, and every space but the common one.
const INVISIBLE = /([\p{C}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]|(?! )\p{Zs}|^ | $|(?<= ) )/u;
const ESCAPES = {'\n': '\\n', '\r': '\\r', '\t': '\\t', ' ': '␣'};

function escaped(character) {
  const code = character.codePointAt(0).toString(16).toUpperCase().padStart(4, '0');
  return ESCAPES[character] ?? `U+${code}`;
}

// The parts at odd positions are the invisible characters.
function split(text, most) {
  const kept = [...text.slice(0, 2 * most)].slice(0, most).join('');
  return (kept.length < text.length ? `${kept}…` : kept).split(INVISIBLE);
}

// Text from users, as an element that cannot reorder its surroundings. It is cut after `most`
// characters.
export function userText(text, most = 512) {
  return h('bdi', {dir: 'ltr'}, split(text, most).map((part, at) =>
    (at % 2 === 0 ? part : h('span.escape', escaped(part)))));
}

// A note or a reason. One that is not UTF-8 is shown by its bytes.
export function textOrHex(text, hex, most) {
  return hex ? [h('span.muted', 'hex '), userText(hex, most)] : userText(text, most);
}

// As userText, but a string: for titles, labels and sentences.
export function plainText(text, most = 512) {
  return split(text, most).map((part, at) => (at % 2 === 0 ? part : `<${escaped(part)}>`)).join('');
}

const NUMBERS = new Intl.NumberFormat('en');

export const number = (value) => NUMBERS.format(value);
export const count = (value, one, many = `${one}s`) => `${number(value)} ${value === 1 ? one : many}`;
export const listOf = (words, type = 'conjunction') => new Intl.ListFormat('en-GB', {type}).format(words);

// The two largest units: "45 s", "3 min 5 s", "2 h 10 min", "4 d 1 h".
export function duration(milliseconds) {
  const seconds = Math.max(0, Math.floor(milliseconds / 1000));
  const units = [[86400, 'd'], [3600, 'h'], [60, 'min'], [1, 's']];
  const at = units.findIndex(([size]) => seconds >= size);
  if (at === -1) return '< 1 s';
  const [[size, name], smaller] = units.slice(at);
  const rest = smaller ? Math.floor((seconds % size) / smaller[0]) : 0;
  return `${Math.floor(seconds / size)} ${name}${rest > 0 ? ` ${rest} ${smaller[1]}` : ''}`;
}

export function size(bytes) {
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), units.length - 1);
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${units[power]}`;
}

const TIMES = new Intl.DateTimeFormat('en-GB', {timeStyle: 'medium'});
const DAYS = new Intl.DateTimeFormat('en-GB', {day: 'numeric', month: 'short'});

// "03:12:44" in the reader's time zone, with the day unless it is today.
export function clock(time) {
  const isToday = new Date(time).toDateString() === new Date().toDateString();
  return isToday ? TIMES.format(time) : `${DAYS.format(time)}, ${TIMES.format(time)}`;
}

// "no leader" becomes "No leader."
export function sentence(text) {
  const whole = /[.!?]$/.test(text) ? text : `${text}.`;
  return whole[0].toUpperCase() + whole.slice(1);
}
