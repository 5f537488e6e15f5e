// The list of services.
import { remember, remembered } from './address.js';
import { get } from './api.js';
import { findOwn } from './caller.js';
import { chips, compareNames, count, h, hasWords, moment, notice, search, showMore, update } from './dom.js';
import { percent } from './split.js';
import { STATUSES, doubtText } from './status.js';

/** Further rows are shown on request, so that ten thousand services do not slow down the page. */
const PAGE = 100;
const SHOWN_TAGS = 5;
const INPUT_MS = 250;
/** While services change, the search is repeated at this interval. */
const SEARCH_AGAIN_MS = 3_000;
const RULES_MS = 10_000;
/** Agents record the end of an instance within this time. */
const RECORDED_MS = 1_500;

const COLUMNS = STATUSES.filter(status => status !== 'passing');

/** What the user has typed and selected in the list, kept while a service is open. */
const list = { query: '', filter: '', mine: false, limit: PAGE, address: '#/services' };
/** The agent's response to a search: the number of matching instances by service, or an error. */
let matches = { query: '', counts: new Map(), error: undefined };

/** Lower for services that need attention. */
function rank({ endpoints, statuses, failedOverTo, unreachable }) {
  return endpoints === 0 ? 0 : statuses.critical || statuses.suspect || failedOverTo || unreachable ? 1 : statuses.warning ? 2 : 3;
}

/** Returns the name of a service as it was registered. */
function shownName({ name, registeredName }) {
  return registeredName ?? name;
}

function isNamed(service) {
  return hasWords(`${service.name} ${shownName(service)}`, list.query);
}

/** The tags of a split come first, with their shares. */
function tagList({ tags = [], split = {} }) {
  const all = [...Object.entries(split).map(([tag, share]) => h('span', { class: 'part' }, `${tag} ${percent(share)}`)),
    ...tags.filter(tag => !Object.hasOwn(split, tag)).map(tag => h('span', { title: tag }, tag))];
  return all.length > 0 && h('span', { class: 'tags' }, all.slice(0, SHOWN_TAGS), all.length > SHOWN_TAGS && h('small', {}, 'and more'));
}

function serviceRow({ service, matching }) {
  return h('tr', {},
    h('th', { scope: 'row' },
      h('a', { href: `#/services/${service.name}`, 'data-row': true }, shownName(service)),
      service.endpoints === 0 && h('small', { class: 'problem' }, 'no endpoints'),
      service.failedOverTo && h('small', { class: 'problem' }, `fails over to ${service.failedOverTo.join(', ')}`),
      service.kept && h('small', { class: 'problem' }, `${service.kept} critical kept`),
      service.unreachable && h('small', { class: 'problem' }, `${service.unreachable} unreachable`),
      Object.entries(service.unconfirmed ?? {})
        .map(([reason, number]) => h('small', { title: doubtText(reason) }, `${number} unconfirmed (${reason})`)),
      service.rulesProblem && h('small', { class: 'problem' }, 'rules ignored'),
      matching && h('small', {}, `${count(matching, 'instance')} found`)),
    h('td', { class: 'tagged' }, tagList(service)),
    h('td', { class: 'health', 'data-label': 'passing' },
      h('span', { class: 'bar', 'aria-hidden': 'true' },
        ['passing', ...COLUMNS].filter(status => service.statuses[status]).map(status => segment(status, service.statuses[status]))),
      h('span', { class: 'share' }, `${service.statuses.passing ?? 0} of ${service.instances}`)),
    COLUMNS.map(status => {
      const number = service.statuses[status] ?? 0;
      return h('td', { class: `number ${status} ${number ? '' : 'zero'}`, 'data-label': status }, String(number));
    }));
}

/** Names the end and the rules of a service without instances. */
function dormantRow({ name, split = {}, protectBelow, failover, rulesProblem, expired }) {
  const rules = [expired && `its last instance expired at ${moment(expired)}`,
    ...Object.entries(split).map(([tag, share]) => `split: ${tag} ${percent(share)}`),
    protectBelow && `keeps failing instances below ${percent(protectBelow)}`,
    failover && (failover.to.length ? `fails over to ${failover.to.join(', ')}` : 'no failover'),
    rulesProblem && 'rules ignored'];
  return h('tr', {},
    h('th', { scope: 'row' }, h('a', { href: `#/services/${name}` }, name)),
    h('td', {}, rules.filter(Boolean).join('; ')));
}

function segment(status, number) {
  const part = h('i', { class: status });
  part.style.flexGrow = number;
  return part;
}

/** Returns the search that has led to a service because of its instances; empty if there is none. */
export function instanceSearch(service) {
  return matches.query === list.query && matches.counts.has(service.name) && !isNamed(service) ? list.query : '';
}

/** Returns the address of the list as the user has left it. */
export function listAddress() {
  return list.address;
}

export function servicesView(shared) {
  Object.assign(list, { query: remembered('q'), filter: remembered('status'), mine: remembered('mine') === 'true' });
  /** Whether the user may change a service, by its name. */
  const own = new Map();
  let findingOwn = false;
  const mine = h('button', {
    class: 'chip',
    onclick: () => {
      list.mine = !list.mine;
      draw();
    },
  }, 'only my services');
  const summary = h('p', { class: 'summary' });
  const filters = chips(status => {
    list.filter = status;
    list.limit = PAGE;
    draw();
  });
  const filterRow = h('div', { class: 'filter-row' }, filters.element, mine);
  const message = h('div');
  const body = h('tbody');
  const table = h('table', { class: 'services' },
    h('thead', {}, h('tr', {},
      h('th', { scope: 'col' }, 'service'),
      h('th', { scope: 'col' }, 'tags'),
      h('th', { scope: 'col' }, 'passing'),
      COLUMNS.map(status => h('th', { scope: 'col', class: 'number' }, status)))),
    body);
  const rest = h('div', { class: 'rest' });
  const dormantBody = h('tbody');
  const dormant = h('table', { class: 'services dormant', hidden: true },
    h('thead', {}, h('tr', {}, h('th', { scope: 'col' }, 'without instances'), h('th', { scope: 'col' }, 'end, and rules for its next instances'))),
    dormantBody);
  const field = search('Name, tag, zone, address, metadata', list.query, text => {
    list.query = text.trim();
    list.limit = PAGE;
    clearTimeout(timer);
    timer = setTimeout(find, INPUT_MS);
    draw();
  });

  /** All services in the order of the list. */
  let all = [];
  let timer;
  let closed = false;
  let lastSearch;
  /** Whether services have changed since the last search began. */
  let outdated = false;

  /** The services that have rules. No event reports those without instances, so they are read at intervals. */
  let ruled = [];
  /** By service, when its last instance has expired, within the last hour. */
  let expired = new Map();
  let recordedTimer;
  const rulesTimer = setInterval(() => document.hidden || readRules(), RULES_MS);

  async function readRules() {
    // The banner of the page reports a lost connection.
    ruled = await get('v1/services?rules=true').then(response => response.services, () => ruled);
    draw();
    expired = await get('v1/history?since=1h&limit=1000').then(({ events }) => {
      const last = new Map(events.filter(event => event.instance).reverse().map(event => [event.service, event]));
      return new Map([...last].filter(([, event]) => event.event === 'expired').map(([name, event]) => [name, event.time]));
    }, () => expired);
    draw();
  }

  /** Starts to ask the agent about new names. */
  function selectOwn(services) {
    if (!list.mine) {
      return services;
    }
    if (!findingOwn && services.some(service => !own.has(service.name))) {
      findingOwn = true;
      findOwn(services.map(service => service.name), own).then(() => {
        findingOwn = false;
        draw();
      }, () => { findingOwn = false; });
    }
    return services.filter(service => own.get(service.name));
  }

  /** Asks the agent, because the page has no instances. The agent asks a voter if it holds only some services. */
  async function find() {
    timer = undefined;
    outdated = false;
    const result = lastSearch = { query: list.query, counts: new Map(), error: undefined };
    try {
      const { services } = result.query ? await get(`v1/services?search=${encodeURIComponent(result.query)}`) : { services: [] };
      services.forEach(service => result.counts.set(service.name, service.instances));
    } catch (error) {
      result.error = error;
    }
    if (result === lastSearch) {
      matches = result;
      findAgain();
      draw();
    }
  }

  /** A slow search is not repeated before its response has arrived. */
  function findAgain() {
    if (list.query && outdated && (!lastSearch || lastSearch === matches)) {
      timer ??= setTimeout(find, lastSearch ? SEARCH_AGAIN_MS : 0);
    }
  }

  function changed(names) {
    if ([...names].some(name => !shared.services.has(name))) {
      recordedTimer ??= setTimeout(() => {
        recordedTimer = undefined;
        readRules();
      }, RECORDED_MS);
    }
    all = [...shared.services.values()].sort((a, b) => rank(a) - rank(b) || compareNames(shownName(a), shownName(b)));
    const total = number => all.reduce((sum, service) => sum + number(service), 0);
    const instances = total(service => service.instances);
    filterRow.hidden = instances === 0;
    mine.hidden = !shared.limited && !list.mine;
    summary.textContent = instances > 0
      ? `${total(service => service.statuses.passing ?? 0).toLocaleString('en')} of ${count(instances, 'instance')} passing`
      : '';
    outdated = true;
    findAgain();
    draw();
  }

  function draw() {
    if (closed) {
      return;
    }
    remember({ q: list.query, status: list.filter, mine: list.mine ? 'true' : '' });
    list.address = location.hash;
    mine.setAttribute('aria-pressed', String(list.mine));
    // Until the response arrives, the previous one stays, so that the list does not empty with each key.
    const searched = selectOwn(all).filter(service => isNamed(service) || matches.counts.has(service.name));
    const having = status => searched.filter(service => !status || service.statuses[status]);
    filters.show(['', ...COLUMNS].map(status => [status, having(status).length]), list.filter);
    const found = having(list.filter);
    update(body, found.slice(0, list.limit).map(service => ({
      service, matching: !isNamed(service) && matches.counts.get(service.name),
    })), ({ service }) => service.name, serviceRow);
    table.hidden = found.length === 0;
    const known = new Map(ruled.map(service => [service.name, service]));
    expired.forEach((time, name) => known.set(name, { name, ...known.get(name), expired: time }));
    const waiting = selectOwn([...known.values()])
      .filter(service => shared.loaded && !list.filter && !shared.services.has(service.name) && isNamed(service))
      .sort((a, b) => Number(!a.expired) - Number(!b.expired));
    update(dormantBody, waiting.slice(0, list.limit), service => service.name, dormantRow);
    dormant.hidden = waiting.length === 0;
    message.replaceChildren(...(matches.error && matches.query === list.query
      ? [h('div', { class: 'alert' }, h('p', {}, h('strong', {}, 'Only names are searched: '), matches.error.message))] : []));
    rest.replaceChildren(...(found.length ? [] : [empty()]),
      ...showMore(Math.max(found.length, waiting.length), list.limit, () => { list.limit += PAGE; draw(); }));
  }

  function empty() {
    if (!shared.loaded) {
      return notice(document.body.dataset.connection === 'lost' ? 'No list of services' : 'Loading services');
    }
    if (all.length === 0) {
      return notice('No services yet', 'Start an agent beside a service:', h('pre', {}, 'rollcall --join HOST:2379 --service web --service-port 8080'));
    }
    return list.query && matches.query !== list.query ? notice('Searching') : notice('No service matches', 'Change the search or the filter.');
  }

  readRules();
  return {
    title: 'Services',
    element: h('section', {},
      h('div', { class: 'head' }, h('h1', {}, 'Services'), summary, field), filterRow, message, table, rest, dormant),
    changed,
    /** Selects the service that was open before. */
    opened(last) {
      const link = [...body.children].find(row => row.dataset.key === last)?.querySelector('a');
      link?.focus();
      link?.scrollIntoView({ block: 'center' });
    },
    close() {
      closed = true;
      clearTimeout(timer);
      clearTimeout(recordedTimer);
      clearInterval(rulesTimer);
      lastSearch = undefined;
    },
  };
}
