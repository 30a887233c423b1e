// The newest events of a name or a prefix: one page of the history, and then the stream from where that
// ends. Whenever the stream is given up (a storm of events, a gap, a lost server, a hidden tab), the
// feed rests and begins again with a page. So a storm costs one page for each rest.
import {call, stream} from '../api.js';
import {poll} from '../poll.js';

const EVENTS_MAX = 100;
const STORM_EVENTS_PER_SECOND = 200;
const REST_MS = 2000;
const SILENCE_MS_MAX = 40_000;  // the server writes something every 15 s

const dated = (event) => ({...event, time: Date.now() - event.age_seconds * 1000});

// Keeps the returned object up to date until `signal` aborts, and calls `onChange` after each change.
//   events    the newest first; null until the first page has come
//   more      older ones may be kept
//   state     connecting, live, storm, waiting (for a quorum), lost, or past (with `before`)
//   isStale   the page was the server's own copy, and the stream has not confirmed it
//   failure   why it is lost
export function follow({before, ...filter}, signal, onChange) {
  const feed = {events: null, more: false, forgotten: false, isStale: false, state: 'connecting', failure: null};
  const change = (changes) => {
    if (signal.aborted) return;
    Object.assign(feed, changes);
    onChange();
  };

  async function run() {
    if (feed.state === 'past') return;
    try {
      const query = {...filter, before, limit: EVENTS_MAX, consistency: 'best'};
      const page = await call('api/v1/history', {query, signal});
      change({events: page.events.map(dated), more: page.more, forgotten: page.forgotten, failure: null,
        isStale: page.read.consistency === 'stale'});
      if (before) change({state: 'past'});
      else await listen({...filter, after: newestOf(page)}, {feed, change, signal});
    } catch (failure) {
      if (failure.status === undefined) throw failure;
      change({state: 'lost', failure});
    }
  }

  poll(signal, REST_MS, run, {restMsMax: REST_MS});
  return feed;
}

// A page may show more than its index promises.
function newestOf({events, read}) {
  return events.length > 0 && parseInt(events[0].id, 10) > read.index ? events[0].id : read.index;
}

async function listen(query, {feed, change, signal}) {
  if (signal.aborted || document.hidden) return;
  const ended = new AbortController();
  const end = (state) => {
    if (!ended.signal.aborted) change({state});
    ended.abort();
  };
  signal.addEventListener('abort', () => ended.abort(), {signal: ended.signal});
  document.addEventListener('visibilitychange', () => end('connecting'), {signal: ended.signal});

  let heardAt = performance.now();
  let inThisSecond = 0;
  const watchdog = setInterval(() => {
    if (feed.state === 'storm') change({state: 'live'});
    if (performance.now() - heardAt > SILENCE_MS_MAX) end('lost');
    inThisSecond = 0;
  }, 1000);

  const handlers = {
    ready: () => change({isStale: false, state: feed.state === 'storm' ? 'storm' : 'live'}),
    unavailable: () => change({state: 'waiting'}),
    gap: () => end('storm'),
    message(event) {
      inThisSecond += 1;
      if (inThisSecond > STORM_EVENTS_PER_SECOND) return end('storm');
      const events = [dated(event), ...feed.events];
      return change({events: events.slice(0, EVENTS_MAX), more: feed.more || events.length > EVENTS_MAX});
    },
  };
  try {
    await stream('api/v1/watch', {query, signal: ended.signal}, (type, data) => {
      heardAt = performance.now();
      handlers[type]?.(data);
    });
    end('lost');
  } finally {
    clearInterval(watchdog);
    ended.abort();
  }
}
