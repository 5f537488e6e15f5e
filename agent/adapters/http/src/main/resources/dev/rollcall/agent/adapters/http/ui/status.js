// The statuses of instances. The page has no words of its own for them: it uses those of the record, as the commands do.
import { h } from './dom.js';

/** Those that need attention come first. */
export const STATUSES = ['critical', 'suspect', 'warning', 'starting', 'draining', 'passing'];

/** @param {string} status */
export function pill(status) {
  return h('span', { class: `pill ${status}` }, status);
}

/** @type {Record<string, string>} */
const DOUBTS = {
  'lease-expired': 'The store has deleted the record. This agent keeps it, as the instance may run.',
  'no-store': 'This agent has no contact with a quorum, and uses the last records that it received.',
  'link-lost': 'The link to the site is lost, so its copies may be outdated.',
  saved: 'This agent has not reached the store since its start, and uses the list on its disk.',
  'address-guessed': 'This agent cannot reach the address of the container. Register the address of its host and the published port.',
  'agent-missing': 'The voters have lost contact with the agent of the instance, and its lease has not expired yet.',
  handover: 'The agent of the instance has stopped for a restart, and nothing checks the instance until it is back.',
  'own-check': 'This agent\'s own check has a result that the store does not have.',
};

/**
 * Explains why the store does not confirm a record.
 *
 * @param {string} reason
 */
export function doubtText(reason) {
  return DOUBTS[reason] ?? 'This agent\'s list may differ from the store.';
}
