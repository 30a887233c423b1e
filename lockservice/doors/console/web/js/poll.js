// Repeats a job while the tab is visible. Two runs never overlap, and a job that takes long is run
// less often, so that open consoles cannot keep a slow server busy.

const REST_PER_WORK = 9;
const REST_MS_MAX = 20_000;
const HURRIED_REST_MS = 500;

// Runs `job(signal)` at once, and then after each rest of `restMs`, until `signal` aborts. The job
// handles its own failures. Returns a function that shortens the present rest, however often it is
// called.
export function poll(signal, restMs, job, {restMsMax = REST_MS_MAX} = {}) {
  let timer = 0;
  let isRunning = false;
  let isHurried = false;
  let endedAt = -Infinity;
  let tookMs = 0;

  function plan() {
    clearTimeout(timer);
    if (isRunning || signal.aborted || document.hidden) return;
    const rest = Math.max(isHurried ? HURRIED_REST_MS : restMs, Math.min(tookMs * REST_PER_WORK, restMsMax));
    timer = setTimeout(run, endedAt + rest - performance.now());
  }

  async function run() {
    if (signal.aborted) return;
    const began = performance.now();
    [isRunning, isHurried] = [true, false];
    try {
      await job(signal);
    } finally {
      isRunning = false;
      endedAt = performance.now();
      tookMs = endedAt - began;
      plan();
    }
  }

  function hurry() {
    if (isHurried) return;
    isHurried = true;
    plan();
  }

  document.addEventListener('visibilitychange', plan, {signal});
  run();
  return hurry;
}
