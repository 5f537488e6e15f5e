// Requests to the agent that serves this page.
import { confirm, h, plain } from './dom.js';

/** The agent may be behind a proxy that serves it below a path of its own. */
const ROOT = new URL('..', document.baseURI);
const TIMEOUT_MS = 10_000;
/** The agent waits about 10 s for the owner of an instance, or for the list of agents. */
const LONG_TIMEOUT_MS = 20_000;
/** The agent sends a heartbeat every 15 s. */
const SILENCE_MS = 20_000;
const RETRY_MS = [500, 1_000, 2_000, 5_000];
const ELECTION = /timed out|timeout|store has not responded|deadline|no leader|leader changed/i;
const TOKEN = 'rollcall.token';
const USER = 'rollcall.user';

/** An error response, or a missing one (status 0). */
export class RequestError extends Error {
  constructor(status, text, code) {
    super(text);
    this.status = status;
    /** Whether a user has to log in, or has no permission. */
    this.login = status === 401 || status === 403 || code === 16 || code === 7 || text.includes('user name is empty');
  }
}

async function failure(response) {
  let body = {};
  try {
    body = await response.json();
  } catch {
    // Not from an agent: the status has to do.
  }
  const given = body.detail ?? body.message ?? `the agent responded with status ${response.status}`;
  const text = response.status >= 500 && ELECTION.test(given)
    ? 'the store does not respond, as during the election of a leader. Try again in a few seconds; a change may still take effect'
    : given;
  // The agent's text for 401 is advice for programs.
  const missingLogin = response.status === 401 && (user() ? 'the login is no longer valid' : 'this needs a login');
  return new RequestError(response.status, missingLogin || text.replace(/^etcdserver: /, ''), body.code);
}

/** Sends a request as the user who has logged in. */
async function send(path, options, token = sessionStorage.getItem(TOKEN)) {
  const headers = { ...options.headers, ...(token && { Authorization: `Bearer ${token}` }) };
  let response;
  try {
    response = await fetch(new URL(path, ROOT), { cache: 'no-store', ...options, headers });
  } catch (error) {
    throw new RequestError(0, error.name === 'TimeoutError' ? 'the agent did not respond in time' : 'the agent cannot be reached');
  }
  if (!response.ok) {
    throw await failure(response);
  }
  return response;
}

export async function get(path) {
  return (await send(path, { signal: AbortSignal.timeout(TIMEOUT_MS) })).json();
}

/** Sends a request for which the agent may have to wait. */
export async function request(method, path, body) {
  return (await send(path, { method, body: body && JSON.stringify(body), signal: AbortSignal.timeout(LONG_TIMEOUT_MS) })).json();
}

/** Calls a method of the JSON gateway. */
export async function etcd(method, message, signal = AbortSignal.timeout(TIMEOUT_MS)) {
  return send(`v3/${method}`, { method: 'POST', body: JSON.stringify(message), signal });
}

/** Returns the user who has logged in, or null. */
export function user() {
  return sessionStorage.getItem(USER);
}

/** Ends the token of the login on every member. A long-lived token is only forgotten, because programs may use it too. */
export async function logout() {
  try {
    if (!sessionStorage.getItem(TOKEN)?.startsWith('rct_')) {
      await etcd('auth/token/revoke', {});
    }
  } catch (error) {
    // The token has ended already if the store refuses it, or if authentication is disabled.
    if (!error.login && !error.message.includes('not enabled')) {
      const reason = error.status === 501 ? 'the store cannot end a token' : plain(error.message);
      confirm('Log out of this page only?', `The token stays valid until it expires: ${reason}.`, 'Log out')
        .then(yes => yes && forget());
      return;
    }
  }
  forget();
}

function forget() {
  sessionStorage.removeItem(TOKEN);
  sessionStorage.removeItem(USER);
  location.reload();
}

/** Asks for a user name and a password, and fires the event login. Returns whether the user has logged in. */
export function login() {
  return new Promise(resolve => {
    const problem = h('p', { class: 'problem', role: 'alert' });
    const name = h('input', { autocomplete: 'username', autocapitalize: 'off', required: true, autofocus: true });
    const password = h('input', { type: 'password', autocomplete: 'current-password' });
    const submit = async event => {
      event.preventDefault();
      try {
        const body = JSON.stringify({ name: name.value, password: password.value });
        const response = await send('v3/auth/authenticate', { method: 'POST', body, signal: AbortSignal.timeout(TIMEOUT_MS) }, null);
        sessionStorage.setItem(TOKEN, (await response.json()).token);
        sessionStorage.setItem(USER, name.value);
        dialog.close('yes');
        dispatchEvent(new Event('login'));
      } catch (error) {
        problem.textContent = plain(error.message);
      }
    };
    const dialog = h('dialog', { onclose: () => { dialog.remove(); resolve(dialog.returnValue === 'yes'); } },
      h('h2', {}, 'Log in'),
      h('form', { onsubmit: submit },
        h('label', {}, 'User', name),
        h('label', {}, 'Password or token', password),
        problem,
        h('div', { class: 'actions' },
          h('button', { type: 'button', onclick: () => dialog.close('') }, 'Cancel'),
          h('button', { class: 'primary' }, 'Log in'))));
    document.body.append(dialog);
    dialog.showModal();
  });
}

/**
 * Follows an event stream while the page is visible, because browsers open few connections to a host. Reads the
 * stream itself, because EventSource hides the heartbeats that prove a connection alive.
 *
 * @param received called with the data of each event
 * @param lost called without an error when a connection is opened, and with one and the time of the last contact when it has
 *     failed
 */
export function follow(path, received, lost) {
  let failures = 0;
  let heard = new Date();
  let request;
  let retry;

  async function open() {
    clearTimeout(retry);
    const current = request = new AbortController();
    lost();
    let silence = setTimeout(() => current.abort(), SILENCE_MS);
    try {
      const response = await send(path, { headers: { Accept: 'text/event-stream' }, signal: current.signal });
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      let text = '';
      for (let part = await reader.read(); !part.done; part = await reader.read()) {
        clearTimeout(silence);
        silence = setTimeout(() => current.abort(), SILENCE_MS);
        heard = new Date();
        const events = (text + part.value).split('\n\n');
        text = events.pop();
        for (const line of events.flatMap(event => event.split('\n')).filter(line => line.startsWith('data: '))) {
          failures = 0;
          received(JSON.parse(line.slice(6)));
        }
      }
      throw new RequestError(0, 'the agent has closed the connection');
    } catch (error) {
      clearTimeout(silence);
      if (current === request) {
        lost(error instanceof RequestError ? error : new RequestError(0, 'the connection was lost'), heard);
        // The agent logs each refusal, and only a login changes the response.
        if (error.status !== 401) {
          retry = setTimeout(open, RETRY_MS[Math.min(failures++, RETRY_MS.length - 1)]);
        }
      }
    }
  }

  function close() {
    clearTimeout(retry);
    const last = request;
    request = undefined;
    last?.abort();
  }

  document.addEventListener('visibilitychange', () => {
    close();
    if (!document.hidden) {
      open();
    }
  });
  open();
  return () => { close(); open(); };
}
