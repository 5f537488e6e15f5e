// Lists keys as folders. The store has no folders: a listing skips the rest of each one with a new range request.
import { etcd } from './api.js';
import { after, decode, encode, prefixEnd, textOf } from './bytes.js';

const SLASH = 0x2f;
const KEYS_PER_REQUEST = 500;
/** Large folders take a request each. A page ends early at this limit. */
const MAX_REQUESTS = 25;

/**
 * A key, or a folder with the number of its keys. Keys are in Base64.
 *
 * @typedef {{ key: string, mod_revision?: string, folder?: string, keys: number }} Entry
 */

/**
 * Returns the folder of a key: the key up to the first slash after a prefix. A name that is not text makes no folder.
 *
 * @param {Uint8Array} key
 * @param {number} prefixLength
 * @returns {string | undefined}
 */
function folderOf(key, prefixLength) {
  const slash = key.indexOf(SLASH, prefixLength);
  return slash < 0 ? undefined : textOf(key.subarray(0, slash + 1), false);
}

/**
 * Reads a page of the keys and folders that begin with a prefix, all at one revision.
 *
 * @param {Uint8Array} prefix
 * @param {string} start the first key of the page
 * @param {number} size
 * @param {AbortSignal} signal ends the listing after the current request
 * @returns {Promise<{ entries: Entry[], total: number, next?: string, revision: string }>} the number of keys from the start
 *     on, and the first key of the next page
 */
export async function listFolder(prefix, start, size, signal) {
  /** Each has the number of keys from it to the end of the range. Their differences are the sizes of the folders. */
  const found = [];
  const request = { key: start, range_end: encode(prefixEnd(prefix)), keys_only: true, limit: KEYS_PER_REQUEST, revision: '0' };
  let more = true;
  for (let requests = 0; more && found.length <= size && requests < MAX_REQUESTS; requests++) {
    signal.throwIfAborted();
    const response = await (await etcd('kv/range', request)).json();
    request.revision = requests === 0 ? response.header.revision : request.revision;
    let remaining = Number(response.count ?? 0);
    /** @type {string | undefined} */
    let last;
    for (const { key, mod_revision } of response.kvs ?? []) {
      const folder = folderOf(decode(key), prefix.length);
      if (folder === undefined || folder !== last) {
        found.push({ key, mod_revision, folder, remaining });
        request.key = folder === undefined ? after(key) : encode(prefixEnd(new TextEncoder().encode(folder)));
      }
      last = folder;
      remaining--;
    }
    more = response.more === true;
  }
  const length = Math.min(size, more ? found.length - 1 : found.length);
  const entries = found.map(({ key, mod_revision, folder, remaining }, i, all) => (folder === undefined
    ? { key, mod_revision, keys: 1 }
    : { key: encode(new TextEncoder().encode(folder)), folder, keys: remaining - (all[i + 1]?.remaining ?? 0) }));
  return { entries: entries.slice(0, length), total: found[0]?.remaining ?? 0, next: found[length]?.key, revision: request.revision };
}
