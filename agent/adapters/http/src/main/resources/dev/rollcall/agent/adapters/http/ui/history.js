// What happened to the instances, newest first.
import { remember, remembered } from './address.js';
import { get } from './api.js';
import { h, hasWords, notice, search, time, update } from './dom.js';

/** Agents record a change within this time. */
const RECORDED_MS = 1_500;
/** No stream announces the events of links. */
const REFRESH_MS = 10_000;
const PAGE = 50;
/** Earlier events are read in larger pages, because a search may need all. */
const EARLIER_PAGE = 1_000;

const STATUSES = { registered: 'starting', deregistered: 'gone', expired: 'critical', confirmed: 'gone', changed: 'starting' };

function day(date) {
  return date.toLocaleDateString([], { weekday: 'long', day: 'numeric', month: 'long' });
}

/** Most IDs begin with the name of their service. */
function fullName({ service, instance, name = service, registeredId = instance }) {
  return registeredId?.startsWith(name) ? registeredId : [name, registeredId].filter(Boolean).join('/');
}

function item({ event, first, service }) {
  const date = new Date(event.time);
  return h('li', { class: STATUSES[event.event] ?? event.event },
    first && h('h3', {}, day(date)),
    h('time', { datetime: event.time, title: date.toLocaleString() }, `${event.late ? '~' : ''}${time(date)}`),
    h('div', {},
      h('strong', {}, event.event), event.count > 1 && ` ${event.count} times`,
      h('span', { class: 'what' }, service
        ? event.registeredId ?? event.instance
        : h('a', { href: event.service ? `#/services/${event.service}` : '#/sites', 'data-row': true }, fullName(event) || 'all services')),
      event.reason && h('p', {}, event.reason),
      h('small', {}, [event.address, event.agent && `by ${event.agent}`, event.user && `user ${event.user}`].filter(Boolean).join(' · '))));
}

/**
 * Returns a timeline that can be refreshed.
 *
 * @param service whose events these are; without one, events link to their services
 * @param loaded called with the latest events, and whether there are earlier ones
 */
export function timeline(path, { service, loaded, query = '' } = {}) {
  const entries = h('ol', { class: 'timeline' });
  const rest = h('div', { class: 'rest' });
  let events = [];
  let next;
  let timer;
  /** Whether a change has arrived since the timer was started. */
  let changedAgain = false;
  let text = query;
  let limit = PAGE;
  let readsEarlier = false;
  let closed = false;

  function draw() {
    let last = '';
    const found = events.filter(event => hasWords(Object.values(event).join(' ').replaceAll(', ', ' '), text));
    update(entries, found.slice(0, limit).map(event => {
      const date = day(new Date(event.time));
      const first = date !== last;
      last = date;
      return { event, first, service };
    }), ({ event }) => `${event.revision} ${event.service ?? ''} ${event.instance} ${event.event}`, item);
    if (found.length < limit && next) {
      rest.replaceChildren(notice('Reading earlier events'));
      if (!readsEarlier && !closed) {
        load(next);
      }
      return;
    }
    rest.replaceChildren(...(next || found.length > limit ? [h('button', { onclick: () => { limit += PAGE; draw(); } }, 'Show earlier events')] : []),
      ...(found.length ? [] : [notice(events.length ? 'No event matches' : 'No events yet')]));
  }

  async function load(before) {
    readsEarlier ||= Boolean(before);
    try {
      const page = await get(before ? `${path}?limit=${EARLIER_PAGE}&before=${before}` : `${path}?limit=${PAGE}`)
        .finally(() => { readsEarlier &&= !before; });
      if (!before) {
        // Keeps the earlier pages that the user has loaded, if they follow without a gap.
        const oldest = page.events.at(-1)?.revision ?? 0;
        const overlaps = events.some(event => event.revision >= oldest);
        const earlier = overlaps ? events.filter(event => event.revision < oldest) : [];
        events = [...page.events, ...earlier];
        next = earlier.length ? next : page.next;
        loaded?.(events, Boolean(next));
      } else if (before === next) {
        events = [...events, ...page.events];
        next = page.next;
      }
      draw();
    } catch (error) {
      rest.replaceChildren(notice('The history cannot be read', error.message, h('button', { onclick: () => load(before) }, 'Try again')));
    }
  }

  /** Loads the latest events, once the last change is recorded. */
  function refresh() {
    changedAgain = timer !== undefined;
    timer ??= setTimeout(() => {
      timer = undefined;
      load();
      if (changedAgain) {
        refresh();
      }
    }, RECORDED_MS);
  }

  load();
  return {
    element: h('div', {}, entries, rest),
    refresh,
    filter(words) {
      text = words;
      limit = PAGE;
      draw();
    },
    close() {
      closed = true;
      clearTimeout(timer);
    },
  };
}

export function historyView() {
  const events = timeline('v1/history', { query: remembered('q') });
  const field = search('Search the history', remembered('q'), text => {
    remember({ q: text });
    events.filter(text);
  });
  const timer = setInterval(() => document.hidden || events.refresh(), REFRESH_MS);
  return {
    title: 'History',
    element: h('section', { class: 'narrow' },
      h('div', { class: 'head' }, h('h1', {}, 'History'), field), events.element),
    changed(names) {
      if (names.size > 0) {
        events.refresh();
      }
    },
    close() {
      clearInterval(timer);
      events.close();
    },
  };
}
