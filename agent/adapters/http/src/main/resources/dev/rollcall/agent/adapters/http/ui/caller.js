// What the user of this page may change.
import { get } from './api.js';

/** The names of one request. */
const BATCH = 50;

/** @typedef {{ user: string, all: boolean, services: string[], rules: string[] }} Caller */

/**
 * @param {string[]} services
 * @returns {Promise<Caller>}
 */
export function caller(services = []) {
  return get(`v1/caller?${new URLSearchParams(services.map(name => ['service', name]))}`);
}

/**
 * Notes for each service whether the user may change its instances or its rules, unless that is known.
 *
 * @param {string[]} services
 * @param {Map<string, boolean>} own
 */
export async function findOwn(services, own) {
  const unknown = services.filter(name => !own.has(name));
  for (let at = 0; at < unknown.length; at += BATCH) {
    const some = unknown.slice(at, at + BATCH);
    const { rules } = await caller(some);
    some.forEach(name => own.set(name, rules.includes(name)));
  }
}
