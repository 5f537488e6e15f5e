// The members of the cluster.
import { get } from './api.js';
import { bytes, count, h, notice, plain, update } from './dom.js';

const INTERVAL_MS = 3_000;

function memberRow({ member, lag, own }) {
  const up = member.term !== null;
  const url = member.clientUrls.find(each => /^https?:/.test(each));
  const used = up && member.dbQuota > 0 ? member.dbSize / member.dbQuota : 0;
  const meter = up && member.dbQuota > 0 && h('i', { class: used > 0.8 ? 'critical' : 'passing' });
  if (meter) {
    meter.style.width = `${Math.max(1, Math.min(100, used * 100))}%`;
  }
  return h('tr', {},
    h('th', { scope: 'row' },
      url && !own ? h('a', { href: `${url.replace(/\/$/, '')}/ui/`, 'data-row': true }, member.name || member.id) : member.name || member.id,
      own && h('small', {}, ' this agent')),
    h('td', { 'data-label': 'Role' }, up
      ? h('span', { class: `pill ${member.leader ? 'leader' : 'plain'}` }, member.leader ? 'Leader' : member.role === 'learner' ? 'Learner' : 'Follower')
      : h('span', { class: 'pill critical' }, 'No response')),
    h('td', { class: 'number', 'data-label': 'Term' }, up ? String(member.term) : '–'),
    h('td', { class: 'number', 'data-label': 'Applied' }, up ? member.applied.toLocaleString('en') : '–'),
    h('td', { class: 'number', 'data-label': 'Lag' }, up ? (lag ? count(lag, 'entry').replace('entrys', 'entries') : 'none') : '–'),
    h('td', { class: 'disk', 'data-label': 'Disk' }, up
      ? [meter && h('span', { class: 'bar', 'aria-hidden': 'true' }, meter),
        h('span', {}, bytes(member.dbSize), member.dbQuota > 0 && ` of ${bytes(member.dbQuota)}`)]
      : '–',
    member.errors.map(error => h('p', { class: 'problem' }, error))),
    h('td', { class: 'address', 'data-label': 'Clients' }, member.clientUrls.join(', ') || '–'));
}

export function membersView(shared) {
  const summary = h('p', { class: 'summary' });
  const body = h('tbody');
  const message = h('div');
  const plan = h('p', { class: 'own', role: 'status' });
  const own = h('p', { class: 'own' });
  let timer;
  let closed = false;

  async function load() {
    if (!document.hidden) {
      try {
        const members = (await get('v1/members')).sort((a, b) => (a.name < b.name ? -1 : 1));
        const applied = Math.max(...members.map(member => member.applied ?? 0));
        const leader = members.find(member => member.leader);
        const up = members.filter(member => member.term !== null).length;
        const change = members.map(member => member.plannedChange).find(Boolean);
        const text = change ? `Autopilot: ${plain(change)}` : '';
        if (plan.textContent !== text) { // a screen reader says each change once
          plan.textContent = text;
        }
        summary.textContent = `${up} of ${members.length} respond`;
        message.replaceChildren(...(leader ? [] : [h('div', { class: 'alert' },
          h('p', { role: 'alert' }, h('strong', {}, 'No leader. '), 'The store accepts no writes until a majority of the voters is connected.'))]));
        update(body, members.map(member => ({
          member, lag: applied - member.applied, own: shared.agent.role !== 'client' && member.name === shared.agent.id,
        })), ({ member }) => member.id, memberRow);
      } catch (error) {
        summary.textContent = '';
        plan.textContent = '';
        message.replaceChildren(notice('The members cannot be read', error.message));
        body.replaceChildren();
      }
      const { id, role, upstream, checkProblem } = shared.agent;
      own.textContent = role === 'client'
        ? `This page comes from the client agent ${plain(id)}, which is ${upstream ? `connected to ${upstream}` : 'not connected to a member'}.`
        : '';
      if (checkProblem) {
        own.textContent += ` Health checks cannot run: ${plain(checkProblem)}`;
      }
    }
    if (!closed) {
      timer = setTimeout(load, INTERVAL_MS);
    }
  }

  load();
  return {
    title: 'Members',
    element: h('section', {},
      h('div', { class: 'head' }, h('h1', {}, 'Members'), summary),
      message,
      h('table', { class: 'members' },
        h('thead', {}, h('tr', {},
          ['name', 'role'].map(name => h('th', { scope: 'col' }, name)),
          ['term', 'applied', 'lag'].map(name => h('th', { scope: 'col', class: 'number' }, name)),
          ['disk', 'clients'].map(name => h('th', { scope: 'col' }, name)))),
        body),
      plan,
      own),
    close() {
      closed = true;
      clearTimeout(timer);
    },
  };
}
