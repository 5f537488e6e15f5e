// The statuses of instances. The page has no words of its own for them: it uses those of the record, as the commands do.
import { h } from './dom.js';

/** Those that need attention come first. */
export const STATUSES = ['critical', 'suspect', 'warning', 'starting', 'draining', 'passing'];

/** @param {string} status */
export function pill(status) {
  return h('span', { class: `pill ${status}` }, status);
}
