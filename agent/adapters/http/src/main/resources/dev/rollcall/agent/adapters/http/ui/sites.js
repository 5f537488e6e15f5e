// The links to other sites, the rules of failover, and the copies of a site's instances.
import { remember, remembered } from './address.js';
import { get } from './api.js';
import { count, h, hasWords, notice, search, showMore, update } from './dom.js';
import { instanceCard } from './instance.js';

const INTERVAL_MS = 3_000;
const PAGE = 100;
/** @type {Record<string, string>} */
const COLOURS = { up: 'passing', lost: 'critical', expired: 'critical' };

/**
 * @typedef {{ to: string[], below: number, returnAfterSeconds: number, tags: string[] }} Rule
 * @typedef {{ service: string, failover: Rule, default: boolean, localEndpoints: number, failedOverTo: string[] }} Failover
 * @typedef {{ name: string, state: string, lagSeconds: number, importer: string, instances?: number, problem?: string,
 *     omitted?: number, unreachable?: number }} Link
 * @typedef {{ site: string, links: Link[], defaultFailover: Rule, failovers: Failover[], failoversOmitted: number }} Sites
 * @typedef {{ name: string, registeredName?: string, endpoints: number, instances: number }} Service
 */

/** @param {Rule} rule */
function ruleText({ to, below, returnAfterSeconds, tags }) {
  const subsets = tags.length ? `, also for the tags ${tags.join(', ')}` : '';
  return to.length ? `below ${count(below, 'endpoint')}, to ${to.join(', then ')}${subsets}; returns after ${returnAfterSeconds} s` : 'off';
}

/** @param {Link} link */
function lag({ lagSeconds: seconds }) {
  return seconds < 120 ? `${seconds} s` : seconds < 7_200 ? `${Math.floor(seconds / 60)} min` : `${Math.floor(seconds / 3_600)} h`;
}

/** @param {Failover} state */
function usedSites({ service, failedOverTo }) {
  return failedOverTo.map((site, i) => [i > 0 && ', ', h('a', { href: `#/sites/${site}/${service}` }, site)]);
}

/**
 * Shows the rule of a service, and the sites that it uses.
 *
 * @param {Failover} state
 */
export function failoverPanel(state) {
  const active = state.failedOverTo.length > 0;
  return h('div', { class: active ? 'alert' : 'traffic', hidden: state.default && state.failover.to.length === 0 },
    h('p', {}, active && h('strong', {}, 'Fails over to ', usedSites(state), '. '),
      `${state.default ? 'Default rule' : 'Rule'} of failover: ${ruleText(state.failover)}.`));
}

/**
 * @template {{ name?: string, service?: string }} T
 * @param {string[]} columns
 * @param {(item: T) => unknown[]} cells
 */
function table(columns, cells) {
  const body = h('tbody');
  const element = h('table', { class: 'sites', hidden: true }, h('thead', {}, h('tr', {}, columns.map(name => h('th', { scope: 'col' }, name)))), body);
  /** @param {T} item */
  const row = item => h('tr', {}, cells(item).map((cell, i) => (i ? h('td', { 'data-label': columns[i] }, cell) : h('th', { scope: 'row' }, cell))));
  return {
    element,
    /** @param {T[]} items */
    show(items) {
      element.hidden = items.length === 0;
      update(body, items, (/** @type {T} */ item) => item.name ?? item.service, row);
    },
  };
}

/** @param {Link} link */
function problems({ problem, omitted, unreachable }) {
  return [problem, omitted && `Left out at the limit: about ${count(omitted, 'instance')}.`,
    unreachable && `Left out at loopback addresses: ${count(unreachable, 'instance')}.`]
    .filter(Boolean).map(text => h('p', { class: 'problem' }, text));
}

function overview() {
  const summary = h('p', { class: 'summary' });
  const empty = notice('No links', 'Let this site see the instances of another:', h('pre', {}, 'rollcall site add west --join HOST:2379'));
  const defaults = h('p', { class: 'summary' });
  const links = table(['site', 'link', 'lag', 'instances', 'importer'], (/** @type {Link} */ link) => [
    h('a', { href: `#/sites/${link.name}`, 'data-row': true }, link.name),
    [h('span', { class: `pill ${COLOURS[link.state] ?? 'plain'}` }, link.state), problems(link)],
    lag(link), link.instances?.toLocaleString('en') ?? '–', link.importer || '–']);
  const rules = table(['service', 'fails over to', 'local endpoints', 'rule'], (/** @type {Failover} */ state) => [
    h('a', { href: `#/services/${state.service}`, 'data-row': true }, state.service),
    state.failedOverTo.length ? usedSites(state) : '–', String(state.localEndpoints), state.default ? 'default' : ruleText(state.failover)]);
  empty.hidden = true;
  return {
    head: [summary],
    body: [links.element, empty, h('div', { class: 'head' }, h('h2', {}, 'Failover'), defaults), rules.element],
    /** @param {Sites} sites */
    async show(sites) {
      summary.textContent = `This site is ${sites.site}`;
      empty.hidden = sites.links.length > 0;
      defaults.replaceChildren(h('span', {}, `Default rule: ${ruleText(sites.defaultFailover)}.`,
        sites.failoversOmitted > 0 && ` The list leaves out ${count(sites.failoversOmitted, 'service')}.`));
      links.show(sites.links);
      rules.show(sites.failovers);
    },
  };
}

/**
 * Lists the services of another site, or the instances of one of them.
 *
 * @param {string} site
 * @param {string} [service]
 */
function copies(site, service) {
  const summary = h('p', { class: 'summary' });
  const warning = h('div', { class: 'alert', hidden: true });
  const cards = h('div');
  const rest = h('div', { class: 'rest' });
  const services = table(['service', 'endpoints', 'instances'], (/** @type {Service} */ one) => [
    h('a', { href: `#/sites/${site}/${one.name}`, 'data-row': true }, one.registeredName ?? one.name), String(one.endpoints), String(one.instances)]);
  /** @type {(Service & import('./instance.js').Instance)[]} */
  let items = [];
  let query = remembered('q');
  let limit = PAGE;

  function draw() {
    const found = items.filter(one => hasWords([one.name, one.registeredName, one.id, one.address, one.status, one.tags].join(' '), query));
    if (service) {
      update(cards, found.slice(0, limit), (/** @type {{ id: string }} */ one) => one.id,
        (/** @type {import('./instance.js').Instance} */ instance) => instanceCard({ instance, local: false, needsLogin: false, open: true, busy: false }));
    } else {
      services.show(found.slice(0, limit));
    }
    rest.replaceChildren(...(found.length ? showMore(found.length, limit, () => { limit += PAGE; draw(); }) : [notice('Nothing found')]));
  }

  return {
    head: [summary, search(service ? 'Id, address, status, tag' : 'Name, tag', query, (/** @type {string} */ text) => {
      query = text;
      remember({ q: query });
      draw();
    })],
    body: [warning, services.element, cards, rest],
    /** @param {Sites} sites */
    async show(sites) {
      const link = sites.links.find(one => one.name === site);
      const notes = link ? [...(link.state === 'up' ? [] : [h('strong', {}, `The link is ${link.state}, with a lag of ${lag(link)}.`)]), ...problems(link)] : [];
      warning.hidden = notes.length === 0;
      warning.replaceChildren(h('div', {}, notes));
      const at = `site=${encodeURIComponent(site)}`;
      items = service ? (await get(`v1/services/${encodeURIComponent(service)}?all=true&${at}`)).instances : (await get(`v1/services?${at}`)).services;
      summary.textContent = `${count(items.length, service ? 'instance' : 'service')}, read-only`;
      draw();
    },
  };
}

/**
 * @param {unknown} _shared
 * @param {string} path empty, a site, or a site and a service
 */
export function sitesView(_shared, path) {
  const parts = path.split('/').filter(Boolean).slice(0, 2);
  const content = parts.length ? copies(parts[0], parts[1]) : overview();
  const message = h('div');
  const body = h('div', {}, content.body);
  /** @param {number} depth */
  const address = depth => ['#/sites', ...parts.slice(0, depth)].join('/');
  let closed = false;

  async function load() {
    if (closed) {
      return;
    }
    try {
      if (!document.hidden) {
        await content.show(await get('v1/sites'));
        message.replaceChildren();
      }
    } catch (error) {
      message.replaceChildren(notice('The sites cannot be read', /** @type {Error} */ (error).message));
    }
    body.hidden = message.hasChildNodes();
    setTimeout(load, INTERVAL_MS);
  }

  load();
  const trail = ['Sites', ...parts].map((name, i) => (i < parts.length ? [h('a', { href: address(i) }, name), h('span', { class: 'slash' }, '/')] : name));
  return {
    title: parts.join('/') || 'Sites',
    element: h('section', {}, h('div', { class: 'head' }, h('h1', {}, trail), content.head), message, body),
    back() {
      location.hash = address(-1);
    },
    close() {
      closed = true;
    },
  };
}
