// One service: its instances and their history.
import { etcd, get, login, post } from './api.js';
import { confirm, count, h, notice, search, update } from './dom.js';
import { timeline } from './history.js';

/** Further instances are shown on request. */
const PAGE = 100;
/** A service with few instances shows the details of all. */
const OPEN_DETAILS = 3;
const RELOAD_MS = 500;
const RETRY_MS = 2_000;

const LABELS = { passing: 'Healthy', warning: 'Warning', critical: 'Failing', draining: 'Draining', suspect: 'Suspect', starting: 'Starting' };
/** Statuses in the order of the list. */
const ORDER = ['critical', 'suspect', 'warning', 'starting', 'draining', 'passing'];

function pill(status) {
  return h('span', { class: `pill ${status}` }, LABELS[status] ?? status);
}

function fact(name, ...value) {
  return h('div', {}, h('dt', {}, name), h('dd', {}, ...value));
}

function checkItem(check) {
  return h('li', {},
    pill(check.status),
    h('span', { class: 'check' }, check.name, ' ',
      h('small', {}, check.type, check.target && check.target !== check.name && ` · ${check.target}`)),
    check.output && h('pre', {}, check.output),
    check.problem && h('pre', {}, check.problem));
}

export function serviceView(shared, name) {
  const summary = h('p', { class: 'summary' });
  const warning = h('div');
  const body = h('div', { class: 'instances' });
  const rest = h('div', { class: 'rest' });
  const path = `v1/services/${encodeURIComponent(name)}`;
  const events = timeline(`${path}/history`, { service: name });
  const expanded = new Map();
  let instances;
  /** Lease IDs by instance. */
  let leases = new Map();
  let needsLogin = false;
  let query = '';
  let limit = PAGE;
  let failure;
  let loading = false;
  let again = false;
  let closed = false;

  const field = search('Search instances', '', text => {
    query = text;
    limit = PAGE;
    draw();
  });

  /** Reads the instances. A change in the meantime causes another read afterwards. */
  async function load() {
    if (closed) {
      return;
    }
    if (loading) {
      again = true;
      return;
    }
    loading = true;
    try {
      const [service, agent] = await Promise.all([get(`${path}?all=true`), get('v1/agent')]);
      shared.agent = agent;
      instances = service.instances;
      failure = undefined;
      leases = await readLeases();
    } catch (error) {
      failure = error;
      again = true;
    }
    loading = false;
    if (closed) {
      return;
    }
    draw();
    if (again) {
      again = false;
      setTimeout(load, failure ? RETRY_MS : RELOAD_MS);
    }
  }

  /** Reads the leases of the instances from their keys. With authentication, that needs a user. */
  async function readLeases() {
    const prefix = `rollcall/instances/${name}/`;
    try {
      const response = await etcd('kv/range', {
        key: btoa(prefix), range_end: btoa(prefix.slice(0, -1) + '0'), keys_only: true, limit: 1000,
      });
      const { kvs = [] } = await response.json();
      needsLogin = false;
      return new Map(kvs.map(kv => [atob(kv.key).slice(prefix.length), BigInt(kv.lease ?? 0).toString(16)]));
    } catch (error) {
      needsLogin = error.login === true;
      return leases;
    }
  }

  function draw() {
    if (!instances) {
      rest.replaceChildren(failure ? notice('The instances cannot be read', failure.message) : notice('Loading instances'));
      return;
    }
    const text = query.trim().toLowerCase();
    const found = instances
      .filter(instance => JSON.stringify([instance.id, instance.address, instance.port, instance.zone, instance.status,
        instance.tags, instance.meta, instance.agent.id]).toLowerCase().includes(text))
      .sort((a, b) => ORDER.indexOf(a.status) - ORDER.indexOf(b.status) || (a.id < b.id ? -1 : 1));
    const ok = instances.filter(instance => instance.status === 'passing' || instance.status === 'warning').length;
    summary.textContent = `${ok} of ${instances.length} healthy`;
    const suspects = instances.filter(instance => instance.status === 'suspect').length;
    warning.replaceChildren(...(suspects ? [protection(suspects)] : []),
      ...(failure ? [h('div', { class: 'alert' }, h('p', {}, h('strong', {}, 'The instances may be outdated: '), failure.message))] : []));
    update(body, found.slice(0, limit).map(describe), item => item.instance.id, instanceItem);
    rest.replaceChildren(...(found.length > limit
      ? [h('button', { onclick: () => { limit += PAGE; draw(); } }, `Show more of ${found.length.toLocaleString('en')}`)]
      : found.length ? [] : [instances.length ? notice('No instance matches') : notice('No instances', 'The service is not registered. Its history shows what happened.')]));
  }

  /** Collects everything that is shown of an instance. */
  function describe(instance) {
    const local = shared.agent.services.find(own => own.service === name && own.id === instance.id);
    return {
      instance,
      local: local && { checks: local.checks, lease: local.leaseId },
      lease: leases.get(instance.id),
      needsLogin,
      open: expanded.get(instance.id) ?? instances.length <= OPEN_DETAILS,
    };
  }

  function instanceItem({ instance, local, lease, needsLogin: hidden, open }) {
    // The agent knows the outputs of its own checks, and the record their names.
    const names = instance.checks ?? [];
    const checks = local?.checks.map((check, i) => ({ name: names[i]?.name ?? check.target, ...check })) ?? names;
    const meta = Object.entries(instance.meta);
    const draining = instance.status === 'draining';
    const id = local?.lease ?? lease;
    return h('article', { class: `instance ${instance.status}` },
      h('header', {},
        pill(instance.status),
        h('h2', {}, h('button', {
          class: 'plain', 'data-row': true, 'aria-expanded': String(open),
          onclick: () => { expanded.set(instance.id, !open); draw(); },
        }, instance.id)),
        h('span', { class: 'address' }, instance.port ? `${instance.address}:${instance.port}` : instance.address),
        local && h('button', { class: 'drain', onclick: () => drain(draining) }, draining ? 'Return to traffic' : 'Drain')),
      instance.reason && !local && h(draining ? 'p' : 'pre', { class: draining ? 'summary' : 'reason' }, instance.reason),
      h('dl', {},
        fact('Zone', instance.zone || '–'),
        fact('Weight', String(instance.weight)),
        fact('Lease', `${instance.ttl} s `, id && open && h('code', {}, id),
          open && hidden && !id && h('button', { class: 'link', onclick: login }, 'log in to see its ID')),
        instance.users?.registration && fact('Registered by', instance.users.registration),
        draining && instance.users?.drain && fact('Drained by', instance.users.drain),
        fact('Owner', instance.agent.id || '–', local && h('small', {}, ' this agent'))),
      open && h('div', { class: 'details' },
        (instance.tags.length > 0 || meta.length > 0) && h('p', { class: 'tags' },
          instance.tags.map(tag => h('span', {}, tag)),
          meta.map(([key, value]) => h('span', {}, h('b', {}, key), ` ${value}`))),
        checks.length > 0 && h('ul', { class: 'checks' }, checks.map(checkItem)),
        !local && h('small', {}, `The page of the agent ${instance.agent.id} shows the output of the checks, and can drain the instance.`)));
  }

  function protection(suspects) {
    return h('div', { class: 'alert' },
      h('p', {}, h('strong', {}, `${count(suspects, 'instance')} lost at once. `),
        'They may still run, so they stay in the endpoint lists for up to 10 minutes.'),
      h('button', { onclick: confirmLoss }, 'Remove them'));
  }

  async function confirmLoss() {
    if (await confirm('Remove the suspects?', `All agents stop sending requests to the lost instances of ${name}.`, 'Remove')) {
      await change(() => post(`${path}/confirm`, {}));
    }
  }

  async function drain(undo) {
    const agreed = undo || await confirm(`Drain ${name}?`,
      `The instances of ${name} at this agent get no new requests. They keep running, and stay drained across restarts until you return them to traffic.`, 'Drain');
    if (agreed) {
      await change(() => post('v1/agent/drain', undo ? { service: name, undo: true } : { service: name }));
    }
  }

  async function change(request) {
    try {
      await request();
      load();
    } catch (error) {
      warning.replaceChildren(h('div', { class: 'alert' }, h('p', { role: 'alert' }, h('strong', {}, 'Nothing was changed: '), error.message),
        error.login && h('button', { onclick: login }, 'Log in')));
    }
  }

  load();
  return {
    title: name,
    element: h('section', {},
      h('div', { class: 'head' },
        h('h1', {}, h('a', { href: '#/services' }, 'Services'), h('span', { class: 'slash' }, '/'), name), summary, field),
      warning,
      h('div', { class: 'columns' },
        h('div', {}, body, rest),
        h('aside', {}, h('h2', {}, 'History'), events.element))),
    changed(names) {
      if (names.has(name)) {
        load();
        events.refresh();
      }
    },
    back() {
      location.hash = '#/services';
    },
    close() {
      closed = true;
      events.close();
    },
  };
}
