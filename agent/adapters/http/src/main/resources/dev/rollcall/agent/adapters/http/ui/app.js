// The frame of the page: views, connection state and keyboard.
import { parts } from './address.js';
import { agentsView } from './agents.js';
import { follow, get, login, logout, user } from './api.js';
import { caller } from './caller.js';
import { confirmDiscard, h, plain, time } from './dom.js';
import { historyView } from './history.js';
import { keysView } from './keys.js';
import { membersView } from './members.js';
import { serviceView } from './service.js';
import { servicesView } from './services.js';
import { sitesView } from './sites.js';

const VIEWS = { services: servicesView, history: historyView, agents: agentsView, members: membersView, keys: keysView, sites: sitesView };
/** Changes in quick succession are shown at once. */
const REDRAW_MS = 100;

const main = document.getElementById('main');
const banner = document.getElementById('banner');
const state = document.getElementById('connection');
const account = document.getElementById('account');
const links = [...document.querySelectorAll('.top nav a')];

/** What all views share. */
const shared = {
  /** The services with instances, by label. */
  services: new Map(),
  /** Returns the registered name of a service. */
  nameOf: label => shared.services.get(label)?.registeredName ?? label,
  /** Whether the list is complete. */
  loaded: false,
  /** What /v1/agent returned last. */
  agent: { id: '', role: '', services: [] },
  /** Whether the user may change only some services. */
  limited: false,
  writes: document.documentElement.dataset.writes === 'true',
};
let view;
let changed = new Set();
let redraw;

function open() {
  const [path, ...rest] = parts().path.replace(/^#\/?/, '').split('/');
  const name = Object.hasOwn(VIEWS, path) ? path : 'services';
  const parameter = decoded(rest.join('/'));
  const create = name === 'services' && parameter ? serviceView : VIEWS[name];
  const last = view?.key;
  view?.close?.();
  document.querySelectorAll('dialog').forEach(dialog => dialog.close(''));
  view = create(shared, parameter);
  main.replaceChildren(view.element);
  for (const link of links) {
    link.toggleAttribute('data-current', link.hash === `#/${name}`);
    link.setAttribute('aria-current', link.hash === `#/${name}` ? 'page' : 'false');
  }
  title();
  view.changed?.(new Set());
  view.opened?.(last);
}

function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function title() {
  const lost = document.body.dataset.connection === 'lost';
  document.title = `${lost ? '(not connected) ' : ''}${plain(view.title)} · Rollcall`;
}

function show(connection, label, ...message) {
  document.body.dataset.connection = connection;
  state.textContent = label;
  banner.hidden = message.length === 0;
  banner.replaceChildren(...message);
  title();
}

function received(event) {
  if (event.reset) {
    changed = new Set([...changed, ...shared.services.keys()]);
    shared.services.clear();
  }
  for (const service of event.services) {
    shared.services.set(service.name, service);
    changed.add(service.name);
  }
  for (const name of event.removed) {
    shared.services.delete(name);
    changed.add(name);
  }
  shared.loaded = true;
  if (!['live', 'stale'].includes(document.body.dataset.connection)) {
    identify();
  }
  if (event.stale) {
    const since = time(new Date(Date.now() - event.age * 1000));
    show('stale', 'Store unavailable', h('span', {},
      `This agent has had no contact with the store since ${since}. The page shows this agent's own lists, which can differ from the store${event.incomplete ? ' and may lack services' : ''}.`));
  } else if (document.body.dataset.connection !== 'live') {
    show('live', 'Live');
  }
  redraw ??= setTimeout(draw, REDRAW_MS);
}

function draw() {
  redraw = undefined;
  const names = changed;
  changed = new Set();
  view.changed?.(names);
  title();
}

function lost(error, heard) {
  if (error?.login) {
    show('lost', 'Not logged in', h('span', {}, user() ? 'The login is no longer valid.' : 'This agent shows its services to users only.'),
      h('button', { onclick: login }, 'Log in'));
    showAccount(true);
    showOpen([]);
  } else if (error) {
    show('lost', 'Not connected', h('span', {},
      `Not connected: ${error.message}. `,
      shared.loaded
        ? `The page shows the state of ${time(heard)} and may be outdated. It connects again by itself.`
        : 'The page connects again by itself.'),
    h('button', { onclick: () => reconnect() }, 'Try now'));
  } else if (document.body.dataset.connection !== 'lost') {
    show('connecting', 'Connecting');
  }
  if (error && !shared.loaded) {
    draw();
  }
}

/** Reads who serves this page, and its own services. */
async function identify() {
  try {
    shared.agent = await get('v1/agent');
    document.getElementById('agent').textContent = `${plain(shared.agent.id)} · ${shared.agent.role}`;
    showAccount(shared.agent.authentication);
    showOpen(shared.agent.open ?? []);
    view.changed?.(new Set());
    const { user: name, all } = await caller();
    shared.limited = !all;
    document.getElementById('acting').textContent =
      user() || !shared.agent.authentication ? '' : name ? `as ${plain(name)}` : 'read-only';
    view.changed?.(new Set());
  } catch {
    // The stream reports lost connections.
  }
}

/** Warns of the URLs at which other hosts need no credentials. */
function showOpen(urls) {
  const warning = document.getElementById('open');
  warning.hidden = urls.length === 0;
  warning.replaceChildren(h('strong', {}, 'This cluster is open.'),
    ` Any host that reaches ${plain(urls[0] ?? '')} can read, change and delete all data. `,
    h('code', {}, 'rollcall doctor'), ' says how to secure it.');
}

function showAccount(needed) {
  account.hidden = !needed && !user();
  account.textContent = user() ? `Log out ${plain(user())}` : 'Log in';
}

/** The links that the arrow keys select, from top to bottom. */
function rows() {
  return [...main.querySelectorAll('[data-row]')].filter(row => row.offsetParent);
}

function move(all, step) {
  const at = all.indexOf(document.activeElement);
  const next = all[at < 0 ? (step > 0 ? 0 : all.length - 1) : at + step];
  if (next) {
    next.focus();
    next.scrollIntoView({ block: 'nearest' });
  } else if (at === 0) {
    main.querySelector('.search')?.focus();
  }
}

function key(event) {
  const dialog = [...document.querySelectorAll('dialog[open]')].at(-1);
  if (event.key === 'Escape' && dialog?.dataset.edited) {
    event.preventDefault();
    confirmDiscard().then(yes => yes && dialog.close());
  }
  if (event.ctrlKey || event.metaKey || event.altKey || dialog) {
    return;
  }
  const field = event.target.closest('input, textarea, select');
  const search = main.querySelector('.search');
  if (event.key === 'ArrowDown' || event.key === 'ArrowUp') {
    const all = rows();
    if ((field && field !== search) || event.target.closest('pre') || all.length === 0) {
      return;
    }
    move(all, event.key === 'ArrowDown' ? 1 : -1);
  } else if (event.key === 'Escape') {
    if (!field) {
      view.back?.();
    } else if (field === search && field.value) {
      field.value = '';
      field.dispatchEvent(new Event('input'));
    } else {
      field.blur();
    }
  } else if (field) {
    return;
  } else if (event.key === '/' && search) {
    search.focus();
    search.select();
  } else if (links[event.key - 1] && !main.querySelector('textarea')) {
    location.hash = links[event.key - 1].hash;
  } else {
    return;
  }
  event.preventDefault();
}

document.getElementById('version').textContent = `Rollcall ${document.documentElement.dataset.version}`;
document.querySelector('.skip').addEventListener('click', event => {
  event.preventDefault();
  main.focus();
});
addEventListener('keydown', key);
addEventListener('hashchange', open);
account.addEventListener('click', () => (user() ? logout() : login()));
// What the page may show depends on the user.
addEventListener('login', () => {
  showAccount(true);
  identify();
  reconnect();
  open();
});
open();
const reconnect = follow('v1/services', received, lost);
