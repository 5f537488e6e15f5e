// One service: its instances, their consumers and their history.
import { remember, remembered } from './address.js';
import { consumers } from './agents.js';
import { etcd, get, request } from './api.js';
import { caller } from './caller.js';
import { compareNames, confirm, count, h, hasWords, notice, plain, search, showMore, update } from './dom.js';
import { timeline } from './history.js';
import { instanceCard } from './instance.js';
import { changeDialog, drainDialog, endDialog, instancePath, problem, undoDialog } from './override.js';
import { endProtectDialog, protectDialog, protectPanel } from './protect.js';
import { instanceSearch, listAddress } from './services.js';
import { failoverPanel } from './sites.js';
import { drainWarning, endSplitDialog, splitDialog, splitPanel } from './split.js';
import { STATUSES } from './status.js';

/** Further instances are shown on request. */
const PAGE = 100;
/** A service with few instances shows the details of all. */
const OPEN_DETAILS = 3;
const RELOAD_MS = 500;
const RETRY_MS = 2_000;

/** Returns what the agent searches of an instance, and its status. */
function searchedText({ service, id, name, registeredId, address, port, zone, agent, tags, meta, status, external, site }) {
  return [service, id, name, registeredId, `${address}:${port}`, zone, agent.id, ...tags, ...Object.entries(meta).map(pair => pair.join('=')),
    status, site, external ? 'external' : ''].join(' ');
}

export function serviceView(shared, name) {
  const heading = h('span', {}, shared.nameOf(name));
  const summary = h('p', { class: 'summary' });
  const warning = h('div');
  const refusal = h('div');
  const rule = h('div');
  const split = h('div');
  const keeping = h('div');
  const body = h('div', { class: 'instances' });
  const rest = h('div', { class: 'rest' });
  const path = `v1/services/${encodeURIComponent(name)}`;
  const events = timeline(`${path}/history`, { service: name, loaded: readTimes });
  /** By instance: whether it is open, its fetched outputs and the state of its last request. */
  const states = new Map();
  let instances;
  let rules;
  let failover;
  let protect;
  /** Why the service has no endpoints, if it has none. */
  let whyEmpty;
  /** The other sites whose copies are among the instances. */
  let otherSites = [];
  /** Lease IDs by instance. */
  let leases = new Map();
  let readingLeases;
  let needsLogin = false;
  /** What the user may change. Where the agent cannot tell, the buttons stay. */
  let may = { instances: !shared.limited, rules: !shared.limited };
  /** The events that say since when the instances have their status, newest first. */
  let history = [];
  let query = remembered('q') || instanceSearch(shared.services.get(name) ?? { name });
  let limit = PAGE;
  let failure;
  let loading = false;
  let again = false;
  let closed = false;

  const field = search('Search instances', query, text => {
    query = text;
    remember({ q: query });
    limit = PAGE;
    draw();
  });

  async function readPermissions() {
    const { services, rules: ruled } = await caller([name]).catch(() => ({ services: [name], rules: [name] }));
    may = { instances: services.length > 0, rules: ruled.length > 0 };
    draw();
  }

  /** Returns when an instance that does not pass got its status. */
  function since({ id, status }) {
    const last = history.find(event => event.instance === id && event.event !== 'changed');
    return status !== 'passing' && last && [status, 'registered', 'expired'].includes(last.event) ? last.time : undefined;
  }

  /** The first page of the timeline may not reach back far enough. */
  async function readTimes(latest, hasMore) {
    history = latest;
    if (hasMore && (!instances || instances.some(instance => instance.status !== 'passing' && !since(instance)))) {
      history = await get(`${path}/history?limit=1000`).then(page => page.events, () => latest);
    }
    draw();
  }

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
      const [service, agent, stored, ruled, kept] = await Promise.all([
        get(`${path}?all=true`), get('v1/agent'), get(`${path}/split`), get(`${path}/failover`), get(`${path}/protect`)]);
      if (service.service !== name && !closed) {
        // The address has the registered name, but keys and events have the label.
        location.replace(`#/services/${service.service}${query && `?q=${encodeURIComponent(query)}`}`);
        return;
      }
      heading.textContent = plain(service.name ?? name);
      shared.agent = agent;
      instances = service.instances;
      whyEmpty = service.message && plain(service.message);
      rules = stored;
      failover = ruled;
      protect = kept;
      otherSites = service.failedOverTo ?? ruled.failedOverTo;
      failure = undefined;
      // The store may not respond, so the instances do not wait for their leases.
      readingLeases ??= readLeases();
    } catch (error) {
      failure = error;
      again = !error.login;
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
    const listed = instances;
    const prefix = `rollcall/instances/${name}/`;
    try {
      const response = await etcd('kv/range', {
        key: btoa(prefix), range_end: btoa(prefix.slice(0, -1) + '0'), keys_only: true, limit: 1000,
      });
      const { kvs = [] } = await response.json();
      needsLogin = false;
      leases = new Map(kvs.filter(kv => kv.lease).map(kv => [atob(kv.key).slice(prefix.length), BigInt(kv.lease).toString(16)]));
    } catch (error) {
      needsLogin = error.login === true;
    }
    readingLeases = closed || listed === instances ? undefined : readLeases();
    draw();
  }

  function draw() {
    if (!instances) {
      rest.replaceChildren(failure ? notice('The instances cannot be read', failure.message) : notice('Loading instances'));
      return;
    }
    const found = instances
      .filter(instance => hasWords(searchedText(instance), query))
      .sort((a, b) => STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status) || compareNames(a.id, b.id));
    const own = instances.filter(instance => !isCopy(instance));
    const number = status => own.filter(instance => instance.status === status).length;
    const unreachable = own.filter(instance => instance.reachable === false).length;
    summary.textContent = [`${number('passing')} of ${own.length} passing`,
      ...STATUSES.filter(status => status !== 'passing' && number(status)).map(status => `${number(status)} ${status}`),
      ...(unreachable ? [`${unreachable} unreachable`] : []),
      ...(own.length < instances.length ? [`${instances.length - own.length} from other sites`] : [])].join(', ');
    const suspects = number('suspect');
    warning.replaceChildren(...(suspects ? [protection(suspects)] : []),
      ...(whyEmpty && instances.length ? [h('div', { class: 'alert' }, h('p', {}, h('strong', {}, 'No endpoints: '), `${whyEmpty}.`))] : []),
      ...(failure ? [h('div', { class: 'alert' }, h('p', {}, h('strong', {}, 'The instances may be outdated: '), failure.message))] : []));
    update(rule, [failover], () => 'failover', failoverPanel);
    const ofRules = may.rules ? actions : undefined;
    update(split, [{ rules, may }], () => 'split', () => splitPanel(rules, ofRules));
    update(keeping, [{ protect, may }], () => 'protect', () => protectPanel(protect, ofRules));
    update(body, found.slice(0, limit).map(describe), card => card.instance.id, card => instanceCard(card, isCopy(card.instance) ? undefined : actions));
    rest.replaceChildren(...(found.length
      ? showMore(found.length, limit, () => { limit += PAGE; draw(); })
      : [instances.length ? notice('No instance matches') : notice('No instances', whyEmpty?.replace(/^t/, 'T').replace(/\w$/, '$&.'))]));
  }

  function isCopy({ site }) {
    return otherSites.includes(site);
  }

  /** Collects everything that is shown of an instance. */
  function describe(instance) {
    const local = shared.agent.services.find(own => own.service === name && own.id === instance.id);
    const { open = instances.length <= OPEN_DETAILS, busy = false, error, fetched } = states.get(instance.id) ?? {};
    return {
      instance,
      local: Boolean(local),
      // Outputs from before a change would contradict the status.
      outputs: fetched?.of === checkState(instance) ? fetched : local && { checks: local.checks },
      lease: local?.leaseId ?? leases.get(instance.id),
      needsLogin,
      // The record of a suspect is gone.
      writable: may.instances && instance.status !== 'suspect',
      since: since(instance),
      open,
      busy,
      error,
    };
  }

  function checkState(instance) {
    return JSON.stringify([instance.status, instance.checks, instance.tags]);
  }

  function setState({ id }, state) {
    states.set(id, { ...states.get(id), ...state });
    draw();
  }

  const actions = {
    toggle: instance => setState(instance, { open: !describe(instance).open }),
    drain: instance => drainDialog(instance, drainWarning(instance, instances, failover.failover.to)).then(load),
    split: () => splitDialog(shared.nameOf(name), rules, instances).then(load),
    endSplit: () => endSplitDialog(shared.nameOf(name), rules).then(load),
    protect: () => protectDialog(shared.nameOf(name), protect).then(load),
    endProtect: () => endProtectDialog(shared.nameOf(name), protect).then(load),
    change: instance => changeDialog(instance).then(load),
    undo: instance => undoDialog(instance).then(load),
    end: instance => endDialog(instance).then(load),
    async fetchOutputs(instance) {
      setState(instance, { busy: true, error: undefined });
      try {
        const { checks } = await request('GET', `${instancePath(instance)}/checks`);
        setState(instance, { busy: false, fetched: { checks, time: new Date().toISOString(), of: checkState(instance) } });
      } catch (error) {
        setState(instance, { busy: false, error });
      }
    },
  };

  function protection(suspects) {
    return h('div', { class: 'alert' },
      h('p', {}, h('strong', {}, `${count(suspects, 'instance')} lost at once. `),
        'They may still run, so they stay in the endpoint lists for up to 10 minutes.'),
      may.instances && h('button', { onclick: confirmLoss }, 'Remove them'));
  }

  async function confirmLoss() {
    if (await confirm('Remove the suspects?', `All agents stop sending requests to the lost instances of ${shared.nameOf(name)}.`, 'Remove')) {
      try {
        refusal.replaceChildren();
        await request('POST', `${path}/confirm`, {});
        load();
      } catch (error) {
        refusal.replaceChildren(h('div', { class: 'alert' }, problem(error)));
      }
    }
  }

  // The stream of all services lacks the doubts of an agent that holds only some of them.
  const poll = setInterval(() => {
    const doubted = document.body.dataset.connection !== 'live' || instances?.some(instance => instance.unconfirmed);
    if (doubted && !failure && !document.hidden) {
      load();
    }
  }, RETRY_MS);

  remember({ q: query });
  readPermissions();
  load();
  return {
    key: name,
    get title() {
      return shared.nameOf(name);
    },
    element: h('section', {},
      h('div', { class: 'head' },
        h('h1', {}, h('a', { href: listAddress() }, 'Services'), h('span', { class: 'slash' }, '/'), heading), summary, field),
      consumers(name),
      warning,
      refusal,
      h('div', { class: 'columns' },
        h('div', {}, rule, split, keeping, body, rest),
        h('aside', {}, h('h2', {}, 'History'), events.element))),
    changed(names) {
      if (names.has(name)) {
        load();
        events.refresh();
      }
    },
    back() {
      location.hash = listAddress();
    },
    close() {
      closed = true;
      clearInterval(poll);
      events.close();
    },
  };
}
