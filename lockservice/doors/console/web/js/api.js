// Calls of the HTTP door (../../../http/openapi.json), with the reader's token. Addresses are relative,
// so the console also works below a path of a proxy.

const PATIENCE_MS = 30_000;
const TOKEN_KEY = 'quorate.token';

// `status` is 0 if the server did not answer.
export class Failure extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }

  get isRefusal() {
    return this.status === 401 || this.status === 403;
  }
}

let token = null;
try {
  token = sessionStorage.getItem(TOKEN_KEY);
} catch {
  // Storage is forbidden, so a token lasts until the page is loaded again.
}

export const hasToken = () => token !== null;

export function keepToken(value) {
  token = value;
  try {
    if (value === null) sessionStorage.removeItem(TOKEN_KEY);
    else sessionStorage.setItem(TOKEN_KEY, value);
  } catch {
    // As above.
  }
}

// "a=1&b=x/y", without the parameters that are empty.
export function queryOf(parameters) {
  const given = Object.entries(parameters).filter(([, value]) => (value ?? '') !== '');
  return String(new URLSearchParams(given)).replaceAll('%2F', '/').replaceAll('%3A', ':');
}

async function send(path, {query = {}, body, signal, bearer = token}) {
  const headers = {
    ...(bearer !== null && {authorization: `Bearer ${bearer}`}),
    ...(body && {'content-type': 'application/json'}),
  };
  const address = [path, queryOf(query)].filter(Boolean).join('?');
  const response =
    await fetch(address, {method: body ? 'POST' : 'GET', headers, body: body && JSON.stringify(body), signal});
  if (response.ok) return response;
  // An error without our JSON comes from a proxy that cannot reach the server.
  const said = await response.json().catch(() => null);
  if (typeof said?.message === 'string') {
    throw Object.assign(new Failure(response.status, said.message), {code: said.error});
  }
  throw Object.assign(new Failure(0, `the answer is HTTP status ${response.status}`), {isOfProxy: true});
}

const asFailure = (error) => (error instanceof Failure ? error : new Failure(0, 'the server does not answer'));

// The answer's JSON. It throws only Failures, also if `signal` aborts.
export async function call(path, {signal, patienceMs = PATIENCE_MS, ...options} = {}) {
  const ended = new AbortController();
  const timer = setTimeout(() => ended.abort(), patienceMs);
  signal?.addEventListener('abort', () => ended.abort(), {signal: ended.signal});
  try {
    return await (await send(path, {...options, signal: ended.signal})).json();
  } catch (error) {
    throw asFailure(error);
  } finally {
    clearTimeout(timer);
    ended.abort();
  }
}

// Calls `onMessage(type, data)` for each server-sent event, until the stream ends or `signal` aborts.
// EventSource cannot do this, since it sends no token.
export async function stream(path, {query, signal}, onMessage) {
  try {
    const reader = (await send(path, {query, signal})).body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
      const messages = (rest + piece.value).split('\n\n');
      rest = messages.pop();
      for (const message of messages) {
        if (signal.aborted) return;
        const field = (name) => message.split('\n').find((line) => line.startsWith(`${name}:`))
          ?.slice(name.length + 1).trim();
        const data = field('data');
        onMessage(field('event') ?? (data ? 'message' : 'comment'), data ? JSON.parse(data) : null);
      }
    }
  } catch (error) {
    if (!signal.aborted) throw asFailure(error);
  }
}
