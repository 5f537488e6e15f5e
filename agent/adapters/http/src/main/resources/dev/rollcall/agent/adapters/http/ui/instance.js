// The card of one instance.
import { login } from './api.js';
import { h, moment } from './dom.js';
import { overrideNote, problem } from './override.js';
import { percent } from './split.js';
import { doubtText, pill } from './status.js';

/** Further metadata is shown with the details. */
const SHOWN_META = 4;
const WARM_UP_STEPS = 5;

/**
 * @typedef {{ name?: string, type: string, status: string, target?: string, output?: string, problem?: string,
 *     tag?: string }} Check
 * @typedef {import('./override.js').Changeable & { address: string, port: number, status: string, zone: string, ttl: number,
 *     meta: Record<string, string>, agent: { id: string }, checks?: Check[], reason?: string, external?: boolean, imported?: boolean,
 *     effectiveWeight?: number, site?: string, share: number, noTraffic?: string, kept?: string, ports?: Record<string, number>,
 *     unconfirmed?: string, reachable?: boolean, users?: { registration?: string, drain?: string } }} Instance
 *
 * @typedef {object} Card
 * @property {Instance} instance
 * @property {boolean} local whether the agent of this page owns the instance
 * @property {{ checks: Check[], time?: string }} [outputs] the checks as their agent has reported them
 * @property {string} [lease]
 * @property {boolean} needsLogin whether the lease is shown to users only
 * @property {boolean} [writable] whether the user may change it
 * @property {string} [since] when it got its status
 * @property {boolean} open
 * @property {boolean} busy whether the outputs are being fetched
 * @property {Error} [error] of the last attempt to fetch them
 *
 * @typedef {Record<'toggle' | 'drain' | 'undo' | 'change' | 'end' | 'fetchOutputs', (instance: Instance) => void>} Actions
 */

/**
 * @param {string} name
 * @param {...unknown} value
 */
function fact(name, ...value) {
  return h('div', {}, h('dt', {}, name), h('dd', {}, ...value));
}

/**
 * @param {string} name
 * @param {Record<string, unknown>} values
 * @param {number} limit
 */
function pairs(name, values, limit = Infinity) {
  const all = Object.entries(values);
  return all.length > 0 && fact(name, h('span', { class: 'tags' },
    all.slice(0, limit).map(([key, value]) => h('span', {}, h('b', {}, key), ` ${value}`)),
    all.length > limit && h('small', {}, `${all.length - limit} more`)));
}

/** @param {Check} check */
function checkItem(check) {
  return h('li', {},
    check.tag ? h('span', { class: 'mark' }, `tag ${check.tag}: ${check.status === 'passing' ? 'yes' : 'no'}`) : pill(check.status),
    h('span', { class: 'check' }, check.name, ' ',
      h('small', {}, check.type, check.target && check.target !== check.name && ` · ${check.target}`)),
    check.output && h('pre', {}, check.output),
    check.problem && h('pre', {}, check.problem));
}

/**
 * @param {Card} card
 * @param {Actions} [actions]
 */
function details({ instance, outputs, busy, writable }, actions) {
  // The owner knows the outputs of the checks, and the record their names.
  const named = instance.checks ?? [];
  const checks = outputs?.checks.map((check, i) => ({ ...check, name: named[i]?.name || check.target })) ?? named;
  return h('div', { class: 'details' },
    h('ul', { class: 'checks' }, checks.map(checkItem)),
    actions && writable && h('p', { class: 'outputs' },
      h('button', { disabled: busy, onclick: () => actions.fetchOutputs(instance) }, 'Fetch check output'),
      outputs?.time && h('small', {}, checks.length ? `fetched at ${moment(outputs.time)}` : 'The instance has no checks.')));
}

/**
 * @param {Card} card
 * @param {Actions} [actions] none for a copy, which only its own site can change
 */
export function instanceCard(card, actions) {
  const { instance, local, outputs, lease, needsLogin, open, busy, error, writable, since } = card;
  const { override, reason, users, warmUp } = instance;
  const name = instance.registeredId ?? instance.id;
  const draining = instance.status === 'draining' || override?.drain;
  const host = instance.address.includes(':') && instance.port ? `[${instance.address}]` : instance.address;
  // The reason of a passing instance is that of an operator, which no output of a check repeats.
  const explained = draining ? override?.drain : instance.status !== 'passing' && open && outputs?.checks.some(check => check.output && !check.tag);
  return h('article', { class: `instance ${instance.status}`, 'aria-busy': String(busy) },
    h('header', {},
      pill(instance.status),
      since && h('small', {}, `since ${moment(since)}`),
      instance.reachable === false && h('span', { class: 'pill critical' }, 'unreachable'),
      h('h2', {}, !actions ? name : h('button', {
        class: 'plain', 'data-row': true, 'aria-expanded': String(open), onclick: () => actions.toggle(instance),
      }, name)),
      h('span', { class: 'address' }, instance.port ? `${host}:${instance.port}` : host),
      instance.external && h('span', { class: 'mark', title: 'Registered without an agent of its own' }, 'external'),
      !actions && h('span', { class: 'mark', title: 'Only its own site can change it' }, `copy from ${instance.site}`),
      actions && writable && (!instance.imported || instance.agent.id === 'etcd-keys') && h('span', { class: 'buttons' },
        h('button', { onclick: () => actions.change(instance) }, 'Weight and tags'),
        h('button', { onclick: () => (draining ? actions.undo : actions.drain)(instance) }, draining ? 'Return to traffic' : 'Drain'))),
    instance.unconfirmed && h('p', { class: 'doubt' }, h('strong', {}, 'Unconfirmed. '), doubtText(instance.unconfirmed),
      instance.reachable && ' The instance accepts connections.'),
    reason && !explained && h(draining ? 'p' : 'pre', { class: draining ? 'summary' : 'reason' }, reason),
    override && overrideNote(override, actions && writable ? () => actions.end(instance) : undefined),
    h('dl', {},
      fact('Traffic', h('strong', {}, percent(instance.share)), instance.noTraffic && h('small', {}, ` because ${instance.noTraffic}`),
        instance.kept && h('small', {}, ` because ${instance.kept}`)),
      instance.site && fact('Site', instance.site),
      fact('Zone', instance.zone || '–'),
      fact('Weight', String(instance.effectiveWeight ?? instance.weight),
        instance.effectiveWeight && h('small', {}, ` instead of ${instance.weight}`),
        warmUp?.fullWeight && h('small', {}, ` · warming up to ${warmUp.fullWeight}, step ${warmUp.step} of ${WARM_UP_STEPS}`)),
      open && instance.registeredId && fact('Label', h('code', {}, instance.id)),
      actions && !instance.external && !instance.imported && fact('Lease', `${instance.ttl} s `, open && lease && h('code', {}, lease),
        open && needsLogin && !lease && h('button', { class: 'link', onclick: login }, 'log in to see its ID')),
      users?.registration && fact('Last defined by', users.registration),
      draining && !override?.drain && users?.drain && fact('Drained by', users.drain),
      !instance.external && fact(instance.imported ? 'Imported from' : 'Agent', instance.agent.id || '–', local && h('small', {}, ' this agent')),
      instance.tags.length > 0 && fact('Tags', h('span', { class: 'tags' }, instance.tags.map(tag => h('span', {}, tag)))),
      pairs('Ports', instance.ports ?? {}),
      pairs('Metadata', instance.meta, open ? Infinity : SHOWN_META)),
    open && Boolean(actions ?? instance.checks?.length) && details(card, actions),
    error && problem(error));
}
