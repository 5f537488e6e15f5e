// The rule that keeps failing instances in the lists, and the dialogs that change it.
import { request } from './api.js';
import { count, h } from './dom.js';
import { formDialog } from './override.js';
import { percent } from './split.js';

/** @typedef {{ service: string, below: number, kept: number, healthy: number, critical: number, portOpen: number }} Protect */

/** @param {Protect} rule */
function whyNone({ below, healthy, critical, portOpen }) {
  if (100 * healthy >= below * (healthy + critical)) {
    return `${healthy} of ${healthy + critical} pass`;
  }
  return portOpen === 0
    ? 'the critical instances have never passed, or do not accept connections'
    : 'another site has usable endpoints';
}

/**
 * Shows the rule, and how many instances it keeps now.
 *
 * @param {Protect} rule
 * @param {Record<'protect' | 'endProtect', () => void>} [actions] none if the user may not change the rules
 */
export function protectPanel(rule, actions) {
  const { below, kept, critical } = rule;
  return h('div', { class: kept ? 'alert' : 'traffic' },
    below
      ? h('p', {}, kept > 0 && h('strong', {}, `Traffic goes to ${count(kept, 'critical instance')}. `),
        `Failing instances are kept while fewer than ${percent(below)} pass their checks.`,
        kept === 0 && critical > 0 && ` None is kept, because ${whyNone(rule)}.`)
      : h('p', { class: 'summary' }, 'Failing instances get no traffic.'),
    actions && h('span', { class: 'buttons' },
      h('button', { onclick: actions.protect }, below ? 'Change share' : 'Keep failing instances'),
      below > 0 && h('button', { onclick: actions.endProtect }, 'Stop keeping')));
}

/**
 * @param {string} name
 * @param {Protect} rule
 */
export function protectDialog(name, { service, below }) {
  const share = h('input', { name: 'below', value: String(below || 50), type: 'number', min: 1, max: 100, required: true });
  return formDialog('Keep failing instances', name, [
    h('p', {}, 'While too few instances pass their checks, those that had passed and still accept connections keep their traffic.'),
    h('label', {}, 'While fewer than this percentage pass', share),
  ], () => request('PUT', `v1/services/${service}/protect`, { below: Number(share.value) }));
}

/**
 * @param {string} name
 * @param {Protect} rule
 */
export function endProtectDialog(name, { service }) {
  return formDialog('Stop keeping', name, [h('p', {}, 'Critical instances get no traffic, even if that leaves the service without endpoints.')],
    () => request('DELETE', `v1/services/${service}/protect`));
}
