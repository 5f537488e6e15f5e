// Keeps searches and selections in the address, so that a reload or a shared link has them.

/** Returns the address of the view, and its parameters. */
export function parts() {
  const [path, ...query] = location.hash.split('?');
  return { path, parameters: new URLSearchParams(query.join('?')) };
}

/** @param {string} name */
export function remembered(name) {
  return parts().parameters.get(name) ?? '';
}

/**
 * Changes parameters without a step in the history of the browser.
 *
 * @param {Record<string, string>} values an empty one is removed
 */
export function remember(values) {
  const { path, parameters } = parts();
  for (const [name, value] of Object.entries(values)) {
    if (value) {
      parameters.set(name, value);
    } else {
      parameters.delete(name);
    }
  }
  const query = parameters.toString();
  const next = `${path || '#/services'}${query && '?'}${query}`;
  if (next !== location.hash) {
    history.replaceState(null, '', next);
  }
}
