// The list of services.
import { h, notice, search, update } from './dom.js';

/** Further rows are shown on request, so that ten thousand services do not slow down the page. */
const PAGE = 100;

/** Statuses in the order of their columns. An instance with a warning is healthy. */
const COLUMNS = [['critical', 'failing'], ['draining', 'draining'], ['suspect', 'suspect'], ['starting', 'starting']];

/** What the user has typed and selected in the list, kept while a service is open. */
const list = { query: '', filter: '', limit: PAGE };

function healthy(service) {
  return (service.statuses.passing ?? 0) + (service.statuses.warning ?? 0);
}

function hasProblem(service) {
  return healthy(service) === 0 || service.statuses.critical > 0 || service.statuses.suspect > 0;
}

function serviceRow(service) {
  const ok = healthy(service);
  return h('tr', {},
    h('th', { scope: 'row' }, h('a', { href: `#/services/${service.name}`, 'data-row': true }, service.name)),
    h('td', { class: 'health' },
      h('span', { class: 'bar', 'aria-hidden': 'true' },
        [['passing', ok], ...COLUMNS.map(([status]) => [status, service.statuses[status] ?? 0])]
          .filter(([, number]) => number > 0)
          .map(([status, number]) => segment(status, number))),
      h('span', { class: 'healthy' }, `${ok} of ${service.instances}`)),
    COLUMNS.map(([status, label]) => {
      const number = service.statuses[status] ?? 0;
      return h('td', { class: `number ${status} ${number ? '' : 'zero'}`, 'data-label': label }, String(number));
    }));
}

function segment(status, number) {
  const part = h('i', { class: status });
  part.style.flexGrow = number;
  return part;
}

export function servicesView(shared) {
  const summary = h('p', { class: 'summary' });
  const filters = h('div', { class: 'filters', role: 'group', 'aria-label': 'Filter' });
  const body = h('tbody');
  const table = h('table', { class: 'services' },
    h('thead', {}, h('tr', {},
      h('th', { scope: 'col' }, 'Service'),
      h('th', { scope: 'col' }, 'Healthy'),
      COLUMNS.map(([, label]) => h('th', { scope: 'col', class: 'number' }, label[0].toUpperCase() + label.slice(1))))),
    body);
  const rest = h('div', { class: 'rest' });
  const field = search('Search services', list.query, text => {
    list.query = text;
    list.limit = PAGE;
    draw();
  });

  /** All services in the order of the list, those with problems first. */
  let all = [];

  function changed() {
    all = [...shared.services.values()].sort((a, b) => hasProblem(b) - hasProblem(a) || (a.name < b.name ? -1 : 1));
    const chips = [['', 'All', all.length], ...COLUMNS.map(([status, label]) =>
      [status, label[0].toUpperCase() + label.slice(1), all.filter(service => service.statuses[status]).length])];
    const instances = all.reduce((sum, service) => sum + service.instances, 0);
    filters.hidden = instances === 0;
    summary.textContent = instances > 0
      ? `${all.reduce((sum, service) => sum + healthy(service), 0).toLocaleString('en')} of ${instances.toLocaleString('en')} instances healthy`
      : '';
    update(filters, chips, chip => chip[0], ([status, label, number]) =>
      h('button', { class: 'chip', onclick: () => select(status) }, label, h('b', {}, number.toLocaleString('en'))));
    draw();
  }

  function draw() {
    for (const chip of filters.children) {
      chip.setAttribute('aria-pressed', String(chip.dataset.key === list.filter));
    }
    const query = list.query.trim().toLowerCase();
    const found = all.filter(service => service.name.includes(query) && (!list.filter || service.statuses[list.filter]));
    update(body, found.slice(0, list.limit), service => service.name, serviceRow);
    table.hidden = found.length === 0;
    rest.replaceChildren(...more(found));
  }

  function more(found) {
    if (found.length > list.limit) {
      return [h('button', { onclick: () => { list.limit += PAGE; draw(); } }, `Show ${Math.min(PAGE, found.length - list.limit)} more of ${found.length.toLocaleString('en')}`)];
    }
    if (found.length > 0) {
      return [];
    }
    if (!shared.loaded) {
      return [notice('Loading services')];
    }
    return [all.length
      ? notice('No service matches', 'Change the search or the filter.')
      : notice('No services yet', 'Start an agent beside a service:', h('pre', {}, 'rollcall --join HOST:2379 --service web --service-port 8080'))];
  }

  function select(status) {
    list.filter = status;
    list.limit = PAGE;
    draw();
  }

  return {
    title: 'Services',
    element: h('section', {},
      h('div', { class: 'head' }, h('h1', {}, 'Services'), summary, field), filters, table, rest),
    changed,
    /** Selects the service that was open before. */
    opened(last) {
      const link = [...body.children].find(row => row.dataset.key === last)?.querySelector('a');
      link?.focus();
      link?.scrollIntoView({ block: 'center' });
    },
  };
}
