// The keys of the store. Keys and values are bytes that any client may have written.
import { parts, remember, remembered } from './address.js';
import { etcd, login, user } from './api.js';
import { decode, editable, encode, hexDump, keyName, prefixEnd, readable, textOf } from './bytes.js';
import { bytes, confirm, confirmDiscard, count, h, notice, search, update } from './dom.js';
import { listFolder } from './folders.js';

const PAGE = 100;
const RELOAD_MS = 1_000;
const RETRY_MS = 2_000;
const INPUT_MS = 250;
/** The rest of a larger value is not read. */
const MAX_RESPONSE = 256 * 1024;
const HEX_BYTES = 4 * 1024;
/** The folders that agents write. */
const OWN_FOLDERS = ['rollcall/', 'rollcall-voters/'];

/** Reads a key at a revision (0: the current one), at most the first part of its value. */
async function read(key, revision) {
  const request = new AbortController();
  const timer = setTimeout(() => request.abort(new DOMException('the agent did not respond in time', 'TimeoutError')), 10_000);
  try {
    const response = await etcd('kv/range', { key, revision: String(revision) }, request.signal);
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let text = '';
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      text += part.value;
      if (text.length > MAX_RESPONSE) {
        // The value follows the other fields. Four characters of Base64 are three bytes.
        const [, fields, value] = /"kvs":\[\{(.*?),"value":"([^"]*)/.exec(text);
        const length = Math.min(value.length, MAX_RESPONSE);
        return { ...JSON.parse(`{${fields}}`), value: value.slice(0, length - length % 4), cut: true };
      }
    }
    return JSON.parse(text).kvs?.[0];
  } finally {
    clearTimeout(timer);
    request.abort();
  }
}

/** Completes when a key of a range has changed after a revision. Reads no more than the first event. */
async function change(key, rangeEnd, revision, signal) {
  const response = await etcd('watch', {
    create_request: { key, range_end: rangeEnd, start_revision: String(BigInt(revision) + 1n) },
  }, signal);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    text = (text + part.value).slice(-MAX_RESPONSE);
    if (/"events":\[|"canceled":true|"error":/.test(text)) {
      return;
    }
  }
}

function link(prefix) {
  return `#/keys/${encodeURIComponent(prefix)}`;
}

/** Returns the folder that contains the keys with a prefix; empty for the top. */
function folderAround(prefix) {
  return prefix.slice(0, prefix.lastIndexOf('/') + 1);
}

/** Returns links to a folder and to those above it. */
function trail(folder) {
  const names = folder.match(/[^/]*\//g) ?? [];
  return h('nav', { class: 'trail', 'aria-label': 'Folder' }, h('a', { href: '#/keys' }, 'All keys'),
    names.map((name, i) => h('a', { href: link(names.slice(0, i + 1).join('')) }, name)));
}

export function keysView(shared, parameter) {
  const summary = h('p', { class: 'summary' });
  const body = h('ul', { class: 'keys' });
  const above = h('div');
  const ownKeys = h('ul', { class: 'keys' });
  const own = h('details', { class: 'own', hidden: true }, h('summary', {}, "Rollcall's own keys"), ownKeys);
  const rest = h('div', { class: 'rest' });
  const panel = h('div', { class: 'value', oninput: () => { edited = true; } });
  const columns = h('div', { class: 'columns browser' }, h('div', {}, above, body, rest, own), panel);
  let prefix = parameter;
  /** First keys of the pages up to the current one. */
  let pages = [];
  let total = 0;
  let selected;
  /** The value in the panel, unless it is an earlier one. */
  let current;
  let watch = new AbortController();
  let typing;
  /** Whether the panel has input that is not saved. */
  let edited = false;

  const field = search('Keys that begin with', prefix, text => {
    clearTimeout(typing);
    typing = setTimeout(() => {
      prefix = text;
      pages = [];
      history.replaceState(null, '', location.hash.replace(parts().path, () => link(prefix)));
      load();
    }, INPUT_MS);
  });

  async function load() {
    watch.abort();
    const request = watch = new AbortController();
    const first = new TextEncoder().encode(prefix);
    const rangeEnd = encode(prefixEnd(first));
    const start = pages.at(-1) ?? encode(first.length ? first : [0]);
    const folder = folderAround(prefix);
    update(above, folder ? [folder] : [], String, trail);
    try {
      const page = await listFolder(first, start, PAGE, request.signal);
      if (request !== watch) {
        return;
      }
      const revision = page.entries.find(entry => entry.key === selected)?.mod_revision;
      if (current && current.mod_revision !== revision) {
        open(selected);
      }
      total = pages.length ? total : page.total;
      summary.textContent = count(total, 'key');
      const rows = page.entries.map(entry => ({ ...entry, within: folder, selected: entry.key === selected }));
      const isOwn = row => !prefix && OWN_FOLDERS.includes(row.folder);
      update(body, rows.filter(row => !isOwn(row)), row => row.key, entryRow);
      update(ownKeys, rows.filter(isOwn), row => row.key, entryRow);
      own.hidden = !rows.some(isOwn);
      const isEmpty = rows.every(isOwn) && !page.next;
      rest.replaceChildren(...paging(page.next), ...(isEmpty ? [notice(prefix ? 'No key begins with this text' : 'No keys of applications')] : []));
      await change(start, page.next ?? rangeEnd, page.revision, request.signal);
      again(request, RELOAD_MS);
    } catch (error) {
      if (request === watch) {
        // While there is no connection, the last list stays below the banner.
        if (error.status > 0) {
          failed(error);
        }
        again(request, error.login ? 0 : RETRY_MS);
      }
    }
  }

  /** Loads the keys again after a time, unless that is 0 or another request was started. */
  function again(request, delayMs) {
    if (delayMs > 0) {
      setTimeout(() => request === watch && load(), delayMs);
    }
  }

  function failed(error) {
    summary.textContent = '';
    body.replaceChildren();
    own.hidden = true;
    rest.replaceChildren(!error.login
      ? notice('The keys cannot be read', error.message)
      : error.status === 403 && user()
        ? notice(`${user()} may not read all of these keys`, 'Type the beginning of the keys that this user may read.')
        : notice('The keys need a user', '', h('button', { class: 'primary', onclick: login }, 'Log in')));
  }

  function entryRow({ key, mod_revision: revision, folder, keys, within, selected: isSelected }) {
    const whole = keyName(key);
    const name = h('span', {}, (whole.startsWith(within) && whole.slice(within.length)) || whole);
    return h('li', {}, folder === undefined
      ? h('button', { class: 'plain', 'data-row': true, 'aria-current': String(isSelected), onclick: () => leave(() => open(key)) },
        name, h('small', { title: 'revision of the last change' }, `rev ${revision}`))
      : h('a', { href: link(folder), 'data-row': true }, name, h('small', {}, count(keys, 'key'))));
  }

  function paging(next) {
    const buttons = [];
    if (pages.length) {
      buttons.push(h('button', { onclick: () => { pages.pop(); load(); } }, 'Previous'));
    }
    if (next) {
      buttons.push(h('button', { onclick: () => { pages.push(next); load(); } }, 'Next'));
    }
    return buttons;
  }

  async function leave(next) {
    if (!edited || await confirmDiscard()) {
      next();
    }
  }

  /** Shows a key, at an earlier revision if one is given. */
  async function open(key, revision = 0) {
    remember({ key: key ?? '' });
    edited = false;
    selected = key;
    current = undefined;
    columns.classList.toggle('selected', key !== undefined);
    for (const row of body.querySelectorAll('button')) {
      row.setAttribute('aria-current', String(row.parentElement.dataset.key === key));
    }
    if (key === undefined) {
      panel.replaceChildren(notice('Select a key', 'Its value and earlier revisions are shown here.'));
      return;
    }
    try {
      const kv = await read(key, revision);
      if (key === selected) {
        current = revision === 0 ? kv : undefined;
        panel.replaceChildren(...(kv ? value(kv, revision) : [title(key), notice('The key does not exist', revision ? 'It was created after this revision.' : 'It was deleted.')]));
      }
    } catch (error) {
      panel.replaceChildren(title(key), notice('The value cannot be read', error.message,
        h('button', { onclick: () => open(key) }, revision ? 'Current value' : 'Try again')));
    }
  }

  function title(key) {
    return h('header', {}, h('h2', {}, keyName(key)), h('button', { onclick: () => open(undefined) }, 'Close'));
  }

  function value(kv, revision) {
    const array = decode(kv.value);
    const text = textOf(array, kv.cut);
    const shown = text === undefined ? hexDump(array.slice(0, HEX_BYTES)) : readable(text);
    const isCut = kv.cut || (text === undefined && array.length > HEX_BYTES);
    const lease = BigInt(kv.lease ?? 0);
    const fact = (name, content) => h('div', {}, h('dt', {}, name), h('dd', {}, content));
    return [
      title(kv.key),
      h('dl', {},
        fact('Changed at revision', kv.mod_revision),
        fact('Created at', kv.create_revision),
        fact('Version', kv.version),
        fact('Lease', kv.cut ? 'unknown' : lease ? h('code', {}, lease.toString(16)) : 'none'),
        fact('Size', kv.cut ? `more than ${bytes(array.length)}` : bytes(array.length))),
      h('pre', { tabindex: 0 }, shown),
      isCut && h('p', { class: 'summary' }, `Only the first ${bytes(text === undefined ? Math.min(HEX_BYTES, array.length) : array.length)} are shown.`),
      h('div', { class: 'actions' },
        kv.version > 1 && h('button', { onclick: () => open(kv.key, BigInt(kv.mod_revision) - 1n) }, 'Earlier revision'),
        revision !== 0 && h('button', { onclick: () => open(kv.key) }, 'Current value'),
        shared.writes && revision === 0 && text !== undefined && !kv.cut && editable(text) && h('button', { onclick: () => edit(kv, text) }, 'Edit'),
        shared.writes && revision === 0 && h('button', { class: 'danger', onclick: () => remove(kv) }, 'Delete')),
    ].filter(Boolean);
  }

  /** Edits a value, or a new key if there is none. */
  function edit(kv, text) {
    const name = kv ? undefined : h('input', { 'aria-label': 'Key', placeholder: 'Key', value: prefix, required: true });
    const area = h('textarea', { 'aria-label': 'Value', rows: 16, spellcheck: 'false' });
    const editor = editable(text);
    area.value = editor.text;
    edited = false;
    const done = key => { panel.replaceChildren(); open(key); };
    const save = () => {
      const key = kv?.key ?? encode(new TextEncoder().encode(name.value));
      const put = { key, value: encode(new TextEncoder().encode(editor.restore(area.value))), ignore_lease: Boolean(kv) };
      write(kv, key, { request_put: put }, done);
    };
    selected = kv?.key;
    current = undefined;
    columns.classList.add('selected');
    panel.replaceChildren(kv ? h('header', {}, h('h2', {}, keyName(kv.key))) : h('h2', {}, 'New key'), ...(name ? [name] : []), area,
      ...(editor.note ? [h('p', { class: 'summary' }, editor.note)] : []),
      h('div', { class: 'actions' },
        h('button', { onclick: () => done(kv?.key) }, 'Cancel'),
        h('button', { class: 'primary', onclick: save }, 'Save')));
    (name ?? area).focus();
  }

  async function remove(kv) {
    if (await confirm('Delete this key?', keyName(kv.key), 'Delete')) {
      write(kv, kv.key, { request_delete_range: { key: kv.key } }, () => open(undefined));
    }
  }

  /** Writes only if the key is still as shown. */
  async function write(kv, key, operation, done) {
    panel.querySelector('.problem')?.remove();
    let problem;
    try {
      const response = await (await etcd('kv/txn', {
        compare: [{ key, target: 'MOD', result: 'EQUAL', mod_revision: kv?.mod_revision ?? '0' }], success: [operation],
      })).json();
      if (response.succeeded) {
        done(key);
        return;
      }
      problem = kv ? 'Another client has changed the key in the meantime. Cancel to see its current value.' : 'This key exists already.';
    } catch (error) {
      problem = error.message;
    }
    panel.append(h('p', { class: 'problem', role: 'alert' }, problem));
  }

  open(/^(?:[\w+/]{4})*[\w+/]{2}[\w+/=]{2}$/.test(remembered('key')) ? remembered('key') : undefined);
  load();
  return {
    title: 'Keys',
    element: h('section', {},
      h('div', { class: 'head' }, h('h1', {}, 'Keys'), summary,
        shared.writes && h('button', { onclick: () => leave(() => edit(undefined, '')) }, 'New key'), field),
      columns),
    back() {
      if (columns.classList.contains('selected')) {
        leave(() => open(undefined));
      } else if (prefix) {
        location.hash = link(folderAround(prefix.replace(/\/$/, '')));
      }
    },
    close() {
      clearTimeout(typing);
      const last = watch;
      watch = undefined;
      last.abort();
    },
  };
}
