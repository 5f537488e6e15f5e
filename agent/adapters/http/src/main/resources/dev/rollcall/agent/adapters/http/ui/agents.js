// All agents of the cluster, or those whose clients use a service.
import { remember, remembered } from './address.js';
import { get, request, RequestError } from './api.js';
import { chips, compareNames, count, h, hasWords, moment, notice, search, showMore, update } from './dom.js';
import { problem } from './override.js';

const PAGE = 100;
const INTERVAL_MS = 5_000;
/** A long list is read less often: that of 5,000 agents every 30 s. */
const INTERVAL_PER_AGENT_MS = 6;
/** Names in a summary; further ones are counted. */
const NAMES = 5;
const ROLES = ['voter', 'learner', 'client'];

/**
 * @typedef {{ id: string, address: string, role: string, zone: string, version: string, state: string, started: string | null,
 *     vanished?: string, services: string[], instances: number }} Agent
 */

/**
 * Returns the agents, those that are not alive first, and then by role.
 *
 * @param {string} service whose consumers to read; empty for all agents
 */
async function read(service) {
  const silent = service ? [] : silentMembers();
  /** @type {{ agents: Agent[] }} */
  const { agents } = await request('GET', service ? `v1/services/${encodeURIComponent(service)}/consumers` : 'v1/agents');
  for (const name of await silent) {
    agents.filter(agent => agent.id === name && agent.role !== 'client' && agent.state === 'alive')
      .forEach(agent => Object.assign(agent, { state: 'unreachable', started: null }));
  }
  /** @param {Agent} agent */
  const rank = agent => (agent.state === 'alive' ? ROLES.indexOf(agent.role) : -1);
  return agents.sort((a, b) => rank(a) - rank(b) || compareNames(a.id, b.id));
}

/**
 * The lease of a member outlasts its process, and never expires without a quorum.
 *
 * @returns {Promise<string[]>} the names of the members that do not respond
 */
function silentMembers() {
  return get('v1/members').then(
    /** @param {{ name: string, term: number | null }[]} members */
    members => members.filter(member => member.term === null).map(member => member.name), () => []);
}

/**
 * @param {string[]} names
 * @param {(name: string) => unknown} render
 */
function firstOf(names, render) {
  return [names.slice(0, NAMES).map((name, i) => [i > 0 && ', ', render(name)]),
    names.length > NAMES && ` and ${(names.length - NAMES).toLocaleString('en')} more`];
}

/** @param {{ agent: Agent, own: boolean, names: string[] }} row */
function agentRow({ agent, own, names }) {
  /** @type {(label: string, text: string, style?: string) => HTMLElement} */
  const cell = (label, text, style = '') => h('td', { class: `${style} ${text ? '' : 'zero'}`, 'data-label': label }, text || '–');
  const since = agent.state === 'vanished' ? agent.vanished : agent.started;
  return h('tr', {},
    h('th', { scope: 'row' }, agent.id, own && h('small', {}, 'this agent')),
    h('td', { class: 'state' }, h('span', { class: `pill ${agent.state}` }, agent.state),
      since && h('small', {}, `since ${moment(since)}`)),
    cell('', agent.role),
    cell('', agent.address, 'address'),
    cell('zone ', agent.zone),
    cell('version ', agent.version),
    h('td', { class: `names ${agent.services.length ? '' : 'zero'}` }, agent.services.length
      ? firstOf(agent.services, name => h('a', { href: `#/services/${encodeURIComponent(name)}` }, names[agent.services.indexOf(name)])) : '–'));
}

/**
 * Returns a summary of the agents that use a service, read once.
 *
 * @param {string} service
 */
export function consumers(service) {
  const element = h('div', { class: 'consumers summary' }, 'Loading consumers');
  /** @param {...unknown} content */
  const show = (...content) => element.replaceChildren(h('p', {}, content));
  read(service).then(
    agents => (agents.length
      ? show(h('a', { href: `#/agents/${encodeURIComponent(service)}` }, count(agents.length, 'consumer')),
        ' in the last hour: ', firstOf(agents.map(agent => agent.id), id => id))
      : show('No consumers in the last hour.')),
    error => show(`The consumers cannot be read: ${error.message}`));
  return element;
}

/**
 * @param {{ agent: { id: string }, nameOf: (label: string) => string }} shared
 * @param {string} service whose consumers to show; empty for all agents
 */
export function agentsView(shared, service) {
  const summary = h('p', { class: 'summary' });
  const message = h('div');
  const body = h('tbody');
  const table = h('table', { class: 'agents', hidden: true },
    h('thead', {}, h('tr', {},
      ['agent', 'state', 'role', 'address', 'zone', 'version', 'services'].map(name => h('th', { scope: 'col' }, name)))),
    body);
  const rest = h('div', { class: 'rest' }, notice('Loading agents'));
  /** @type {Agent[] | undefined} */
  let agents;
  let query = remembered('q');
  let filter = remembered('show');
  let limit = PAGE;
  let timer = 0;
  let closed = false;

  const filters = chips(/** @param {string} selected */ selected => {
    filter = selected;
    remember({ show: filter });
    limit = PAGE;
    draw();
  });
  const field = search('Name, address, zone, version, service', query, /** @param {string} text */ text => {
    query = text;
    remember({ q: query });
    limit = PAGE;
    draw();
  });

  async function load() {
    if (!document.hidden) {
      try {
        agents = await read(service);
        message.replaceChildren();
        draw();
      } catch (error) {
        message.replaceChildren(h('div', { class: 'alert' },
          h('div', {}, h('strong', {}, agents ? 'The list may be outdated' : 'The agents cannot be read'), problem(error))));
        rest.hidden = !agents;
        closed ||= error instanceof RequestError && error.login;
      }
    }
    if (!closed) {
      timer = setTimeout(load, Math.max(INTERVAL_MS, (agents?.length ?? 0) * INTERVAL_PER_AGENT_MS));
    }
  }

  function draw() {
    if (!agents) {
      return;
    }
    const states = agents.map(agent => agent.state);
    /** @param {string} state */
    const tally = state => `${states.filter(each => each === state).length.toLocaleString('en')} ${state}`;
    summary.textContent = service
      ? `${count(agents.length, 'agent')} in the last hour`
      : `${tally('alive')}, ${states.includes('unreachable') ? `${tally('unreachable')}, ` : ''}${tally('vanished')} in the last hour`;
    const searched = agents.filter(agent =>
      hasWords([agent.id, agent.address, agent.zone, agent.version, ...agent.services, ...agent.services.map(shared.nameOf)].join(' '), query));
    /** @param {string} kind */
    const having = kind => searched.filter(agent => !kind || agent.state === kind || agent.role === kind);
    filters.show(['', 'vanished', ...ROLES].map(kind => [kind, having(kind).length]), filter);
    const found = having(filter);
    update(body, found.slice(0, limit).map(agent => ({ agent, own: agent.id === shared.agent.id, names: agent.services.map(shared.nameOf) })),
      // Two agents can have the same name.
      /** @param {{ agent: Agent }} row */ ({ agent }) => `${agent.id} ${agent.address} ${agent.started}`, agentRow);
    table.hidden = found.length === 0;
    rest.hidden = false;
    rest.replaceChildren(...(found.length
      ? showMore(found.length, limit, () => { limit += PAGE; draw(); })
      : [notice(agents.length ? 'No agent matches' : 'No agents')]));
  }

  load();
  const parent = `#/services/${encodeURIComponent(service)}`;
  return {
    title: service ? `Consumers of ${shared.nameOf(service)}` : 'Agents',
    element: h('section', {},
      h('div', { class: 'head' },
        h('h1', {}, service ? [h('a', { href: parent }, shared.nameOf(service)), h('span', { class: 'slash' }, '/'), 'Consumers'] : 'Agents'), summary, field),
      filters.element, message, table, rest),
    changed: draw,
    back() {
      location.hash = service ? parent : location.hash;
    },
    close() {
      closed = true;
      clearTimeout(timer);
    },
  };
}
