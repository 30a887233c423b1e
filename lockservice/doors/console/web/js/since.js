// The time of day at which something began. The server tells only ages, so each time is kept while it
// stays near, or it would waver from one answer to the next.
import {clock} from './text.js';

const CLOCK_SLACK_MS = 3000;
const TIMES_MAX = 1000;

// Returns a function that takes a key and an age, and gives "since 03:12:44".
export function sinceShower() {
  const times = new Map();
  return (key, seconds) => {
    const time = Date.now() - seconds * 1000;
    if (times.size > TIMES_MAX) times.clear();
    if (!(Math.abs(times.get(key) - time) < CLOCK_SLACK_MS)) times.set(key, time);
    return `since ${clock(times.get(key))}`;
  };
}
