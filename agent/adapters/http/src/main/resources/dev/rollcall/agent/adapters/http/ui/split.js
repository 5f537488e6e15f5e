// The split of a service's traffic, and the dialogs that change it.
import { request } from './api.js';
import { count, h } from './dom.js';
import { formDialog } from './override.js';

/**
 * @typedef {{ tag: string, percent: number, endpoints: number, share: number }} Part
 * @typedef {{ service: string, split: Record<string, number>, parts: Part[], warnings?: string[], rulesProblem?: string }} Rules
 * @typedef {{ id: string, status: string, share: number, tags: string[] }} Instance
 */

/** @param {number} share */
export function percent(share) {
  return `${share} %`;
}

/**
 * Shows the parts of a split with their actual shares.
 *
 * @param {Rules} rules
 * @param {Record<'split' | 'endSplit', () => void>} [actions] none if the user may not change the rules
 */
export function splitPanel({ parts, warnings = [], rulesProblem }, actions) {
  const isSplit = parts.some(part => part.tag);
  return h('div', { class: 'traffic' },
    isSplit ? h('dl', {}, parts.map(partItem)) : h('p', { class: 'summary' }, 'Traffic follows the weights.'),
    actions && h('span', { class: 'buttons' },
      h('button', { onclick: actions.split }, isSplit ? 'Change split' : 'Split traffic'),
      (isSplit || rulesProblem) && h('button', { onclick: actions.endSplit }, 'End split')),
    rulesProblem && h('p', { class: 'problem' }, `The stored rules are ignored: ${rulesProblem}`),
    warnings.map(warning => h('p', { class: 'problem' }, warning)));
}

/** @param {Part} part */
function partItem(part) {
  return h('div', {},
    h('dt', {}, part.tag ? `Tag ${part.tag}` : 'Other instances'),
    h('dd', {}, h('strong', {}, percent(Math.round(part.share))),
      h('small', {}, Math.round(part.share) !== part.percent && ` instead of ${percent(part.percent)}`, ` · ${count(part.endpoints, 'endpoint')}`)));
}

/**
 * Asks for tags and their shares, and replaces the split.
 *
 * @param {string} name
 * @param {Rules} rules
 * @param {Instance[]} instances
 */
export function splitDialog(name, { service, split }, instances) {
  /** @type {HTMLInputElement[][]} */
  const rows = [];
  const fields = h('div', { class: 'shares' });
  const force = h('input', { type: 'checkbox', name: 'force' });

  function addRow(tag = '', share = '') {
    const row = [h('input', { name: 'tag', value: tag, list: 'known-tags', autocomplete: 'off', autocapitalize: 'off' }),
      h('input', { name: 'percent', value: share, type: 'number', min: 0, max: 100 })];
    rows.push(row);
    fields.append(h('label', {}, 'Tag', row[0]), h('label', {}, 'Percent', row[1]));
    row[0].focus();
  }

  function send() {
    const filled = rows.map(row => row.map(input => input.value.trim())).filter(row => row.some(Boolean));
    if (filled.length === 0 || filled.flat().includes('')) {
      throw new Error('Give a tag and its share. To remove one of several tags, empty both of its fields.');
    }
    const shares = new Map(filled.map(([tag, share]) => [tag, Number(share)]));
    if (shares.size < filled.length) {
      throw new Error('A tag is named twice: give it one share.');
    }
    return request('PUT', `v1/services/${service}/split`, { split: Object.fromEntries(shares), force: force.checked });
  }

  Object.entries(split).forEach(([tag, share]) => addRow(tag, String(share)));
  if (rows.length === 0) {
    addRow();
  }
  return formDialog('Split traffic', name, [
    h('p', {}, 'The instances with a tag get its share, whatever their number. The others get the rest.'),
    fields,
    h('datalist', { id: 'known-tags' }, [...new Set(instances.flatMap(one => one.tags))].map(value => h('option', { value }))),
    h('button', { type: 'button', class: 'link', onclick: () => addRow() }, 'Add a tag'),
    h('label', {}, force, 'Force: accept tags that no instance has yet'),
  ], send);
}

/**
 * @param {string} name
 * @param {Rules} rules
 */
export function endSplitDialog(name, { service }) {
  return formDialog('End split', name, [h('p', {}, 'All healthy instances get traffic by their own weights.')],
    () => request('DELETE', `v1/services/${service}/split`));
}

/** @param {Instance} instance */
function isHealthy({ status }) {
  return ['passing', 'warning', 'suspect'].includes(status);
}

/**
 * Returns what the drain of the last endpoint causes; an empty text for any other instance.
 *
 * @param {Instance} instance
 * @param {Instance[]} all
 * @param {string[]} sites those of the rule of failover
 */
export function drainWarning(instance, all, sites) {
  const others = all.filter(other => other.id !== instance.id);
  if (!instance.share || others.some(other => other.share)) {
    return '';
  }
  if (sites.length > 0 && !others.some(isHealthy)) {
    return `This is the last endpoint at this site. Without it, requests need an endpoint at ${sites.join(' or ')}.`;
  }
  return others.some(isHealthy)
    ? 'This is the last endpoint with a share. Its traffic will go to the instances to which the split gives 0 %.'
    : 'This is the last endpoint of the service. Without it, requests will fail.';
}
