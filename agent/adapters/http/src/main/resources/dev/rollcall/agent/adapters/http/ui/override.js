// Overrides: what an operator has changed of an instance, and the dialogs that change it.
import { login, request, RequestError } from './api.js';
import { h, moment } from './dom.js';

/**
 * @typedef {{ reason: string, user: string, agent: string, since: string, until?: string }} Origin
 * @typedef {{ drain: boolean, weight?: number, tags?: string[], parts: Record<string, Origin> }} Override
 * @typedef {{ service: string, id: string, registeredId?: string, weight: number, tags: string[], override?: Override,
 *     warmUp?: { step?: number, fullWeight?: number } }} Changeable
 */

/** @param {{ service: string, id: string }} instance */
export function instancePath({ service, id }) {
  return `v1/services/${encodeURIComponent(service)}/instances/${encodeURIComponent(id)}`;
}

/**
 * Returns the text of a failed request, and a way to log in if that may help.
 *
 * @param {unknown} error
 */
export function problem(error) {
  return h('p', { class: 'problem', role: 'alert' }, error instanceof Error ? error.message : String(error), ' ',
    error instanceof RequestError && error.login && h('button', { type: 'button', class: 'link', onclick: login }, 'Log in'));
}

/**
 * Shows what is overridden, why, by which user and until when.
 *
 * @param {Override} override
 * @param {() => void} [end]
 */
export function overrideNote({ weight, tags, parts }, end) {
  const texts = { drain: 'drained', weight: `weight ${weight}`, tags: tags?.length ? `tags ${tags.join(', ')}` : 'no tags' };
  /** @type {Map<string, { origin: Origin, what: string[] }>} the parts that one request has set */
  const changes = new Map();
  for (const [part, text] of Object.entries(texts).filter(([name]) => parts[name])) {
    const key = JSON.stringify(parts[part]);
    changes.set(key, { origin: parts[part], what: [...changes.get(key)?.what ?? [], text] });
  }
  return h('div', { class: 'override' },
    h('ul', {}, [...changes.values()].map(({ origin: { reason, user, agent, since, until }, what }) => h('li', {},
      h('strong', {}, what.join(' · ')), reason && ` – ${reason}`,
      h('small', {}, [user && `by ${user}`, agent && `at agent ${agent}`, `since ${moment(since)}`, until ? `until ${moment(until)}` : 'no end']
        .filter(Boolean).join(' · '))))),
    end && h('button', { onclick: end }, 'End override'));
}

/**
 * Asks for a reason and an end, and drains an instance.
 *
 * @param {Changeable} instance
 * @param {string} warning empty if there is none
 * @returns {Promise<void>} completes when the dialog is closed
 */
export function drainDialog(instance, warning) {
  const text = h('p', {}, 'It gets no new requests. It keeps running, and stays drained when its agent restarts.');
  const alerts = warning ? [h('p', { class: 'alert', role: 'alert' }, h('strong', {}, warning))] : [];
  return askToSet(instance, 'Drain', [...alerts, text], () => ({ drain: true }));
}

/**
 * Asks for a reason, and ends the drain or maintenance mode of an instance.
 *
 * @param {Changeable} instance
 */
export function undoDialog(instance) {
  return ask(instance, 'Return to traffic', [], [], async (path, reason) => {
    const after = await request('POST', path, { drain: false, reason });
    if (after.status === 'draining') {
      throw new Error(`The instance is still drained (${after.reason ?? 'no reason is given'}). If its agent ${after.agent.id} is in maintenance mode, run "rollcall drain --undo" on that host.`);
    }
  });
}

/**
 * Asks for a reason, and ends all parts of an override.
 *
 * @param {Changeable} instance
 */
export function endDialog(instance) {
  const text = h('p', {}, 'A drain ends, and the instance gets the weight and tags of its owner.');
  return ask(instance, 'End override', [text], [], (path, reason) => request('DELETE', `${path}?reason=${encodeURIComponent(reason)}`));
}

/**
 * Asks for a weight and tags. Only those that the user changes are overridden. Without a change, those that are
 * overridden get the new reason and end.
 *
 * @param {Changeable} instance
 * @returns {Promise<void>} completes when the dialog is closed
 */
export function changeDialog(instance) {
  const fullWeight = instance.warmUp?.fullWeight ?? instance.weight;
  const weight = h('input', {
    name: 'weight', type: 'number', min: 1, max: 65535, value: fullWeight, placeholder: 'that of the owner',
    onfocus: () => weight.select(),
  });
  const tags = h('textarea', { name: 'tags', rows: 3, spellcheck: 'false', autocapitalize: 'off' });
  tags.value = instance.tags.join('\n');
  const shownTags = tags.value;
  return askToSet(instance, 'Change', [h('label', {}, 'Weight', weight), h('label', {}, 'Tags, one on each line', tags)], () => {
    const fields = {
      ...((!weight.value || Number(weight.value) !== fullWeight) && { weight: weight.value ? Number(weight.value) : null }),
      ...(tags.value !== shownTags && { tags: String(tags.value).split('\n').map(tag => tag.trim()).filter(Boolean) }),
    };
    if (Object.keys(fields).length > 0) {
      return fields;
    }
    if (!instance.override?.weight && !instance.override?.tags) {
      throw new Error('Change the weight or the tags.');
    }
    return { weight: instance.override.weight, tags: instance.override.tags };
  });
}

/**
 * Asks for a reason and a duration, and sets parts of an override.
 *
 * @param {Changeable} instance
 * @param {string} action
 * @param {HTMLElement[]} content
 * @param {() => object} fields returns the fields of the request
 */
function askToSet(instance, action, content, fields) {
  const duration = h('input', { name: 'for', autocomplete: 'off', autocapitalize: 'off', placeholder: 'no end' });
  return ask(instance, action, content, [h('label', {}, 'Duration, such as 30m, 2h or 7d', duration)],
    (path, reason) => request('POST', path, { ...fields(), reason, for: duration.value.trim() || undefined }));
}

/**
 * Asks for a reason, and waits until the owner has applied the change.
 *
 * @param {Changeable} instance
 * @param {string} action
 * @param {HTMLElement[]} above the content above the reason
 * @param {HTMLElement[]} below
 * @param {(path: string, reason: string) => Promise<unknown>} send
 * @returns {Promise<void>}
 */
function ask(instance, action, above, below, send) {
  const reason = h('input', { name: 'reason', autocomplete: 'off' });
  return formDialog(action, instance.registeredId ?? instance.id, [...above, h('label', {}, 'Reason', reason), ...below],
    () => send(`${instancePath(instance)}/override`, reason.value.trim()).catch(unlessSaved), 'Waiting for the agent of the instance');
}

/**
 * An agent changes its own instance without a quorum too.
 *
 * @param {Error} error
 */
function unlessSaved(error) {
  if (!error.message.includes('has saved the change')) {
    throw error;
  }
}

/**
 * Shows a dialog that stays open until its request has succeeded, so that an error loses no input.
 *
 * @param {string} action
 * @param {string} subject
 * @param {HTMLElement[]} content
 * @param {() => Promise<unknown>} send
 * @param {string} waiting is shown during the request
 * @returns {Promise<void>} completes when the dialog is closed
 */
export function formDialog(action, subject, content, send, waiting = 'Waiting for the store') {
  const outcome = h('div');
  const button = h('button', { class: 'primary' }, action);

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    button.disabled = true;
    outcome.replaceChildren(h('p', { class: 'summary', role: 'status' }, waiting));
    try {
      await send();
      dialog.close();
    } catch (error) {
      if (error instanceof RequestError) {
        // The agent names the field of the request.
        error.message = error.message.replace(/^for /, 'the duration ');
      }
      outcome.replaceChildren(problem(error));
      button.disabled = false;
    }
  }

  const dialog = h('dialog', { oninput: () => { dialog.dataset.edited = 'true'; } },
    h('h2', {}, `${action}: ${subject}`),
    h('form', { onsubmit: submit },
      content,
      outcome,
      h('div', { class: 'actions' }, h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel'), button)));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise(resolve => dialog.addEventListener('close', () => {
    dialog.remove();
    resolve();
  }));
}
