// Elements and text. Names, check outputs and values come from services and clients, so text is only ever set as text.

/** Control characters except for tabs and line breaks, and marks that change the direction of text. */
const CONTROL = /(?![\t\n\r])[\p{Cc}\p{Bidi_Control}\u2028\u2029\ufeff]/gu;

/** Returns a text with escapes for the characters that are invisible or reorder their neighbours. */
export function plain(text) {
  return text.replace(CONTROL, control => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Creates an element. Attributes that begin with "on" are event listeners; empty ones are left out. */
export function h(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (typeof value === 'function') {
      element.addEventListener(name.slice(2), value);
    } else if (value !== undefined && value !== null && value !== false) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  element.append(...children.flat(Infinity).filter(child => child !== undefined && child !== null && child !== false)
    .map(child => (typeof child === 'string' ? plain(child) : child)));
  return element;
}

const contents = new WeakMap();

/**
 * Updates the children of an element. Those with the same key and content stay, and with them the focus, the selection and
 * the scroll position.
 */
export function update(parent, items, key, render) {
  const old = new Map([...parent.children].map(child => [child.dataset.key, child]));
  let next = parent.firstElementChild;
  for (const item of items) {
    const name = String(key(item));
    const content = JSON.stringify(item);
    let child = old.get(name);
    old.delete(name);
    if (!child || contents.get(child) !== content) {
      const fresh = render(item);
      fresh.dataset.key = name;
      contents.set(fresh, content);
      if (child) {
        const focused = child.contains(document.activeElement);
        next = next === child ? fresh : next;
        child.replaceWith(fresh);
        if (focused) {
          fresh.querySelector('a, button')?.focus();
        }
      }
      child = fresh;
    }
    if (child === next) {
      next = next.nextElementSibling;
    } else {
      parent.insertBefore(child, next);
    }
  }
  old.forEach(child => child.remove());
}

/** Returns "1 key" or "2,000 keys". */
export function count(number, noun) {
  return `${number.toLocaleString('en')} ${noun}${number === 1 ? '' : 's'}`;
}

export function bytes(number) {
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  while (number >= 1024 && unit < units.length - 1) {
    number /= 1024;
    unit++;
  }
  return `${number >= 10 || unit === 0 ? Math.round(number) : number.toFixed(1)} ${units[unit]}`;
}

export function time(date) {
  return date.toLocaleTimeString([], { hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' });
}

/** Returns a time of RFC 3339 as a local one, with the date unless that is today. */
export function moment(text) {
  const date = new Date(text);
  const today = date.toDateString() === new Date().toDateString();
  return `${today ? '' : `${date.toLocaleDateString([], { day: 'numeric', month: 'short' })} `}${time(date)}`;
}

/** Orders names, with web-2 before web-10. */
export const compareNames = new Intl.Collator('en', { numeric: true }).compare;

/** Whether a text contains all words of a search, in any case. A word such as version=7 has to match whole. */
export function hasWords(text, query) {
  const lower = ` ${text.toLowerCase()} `;
  return query.toLowerCase().split(/\s+/).every(word => lower.includes(/^[^=]+=./.test(word) ? ` ${word} ` : word));
}

/** Returns buttons that select one filter of a list. Each choice is a name, empty for all, and its number of rows. */
export function chips(select) {
  const element = h('div', { class: 'filters', role: 'group', 'aria-label': 'Filter' });
  return {
    element,
    show(choices, selected) {
      update(element, choices, ([name]) => name, ([name, number]) =>
        h('button', { class: 'chip', onclick: () => select(name) }, name || 'all', h('b', {}, number.toLocaleString('en'))));
      for (const chip of element.children) {
        chip.setAttribute('aria-pressed', String(chip.dataset.key === selected));
      }
    },
  };
}

/** Returns the button for further rows of a list, if it has more than those that are shown. */
export function showMore(total, shown, more) {
  return total > shown ? [h('button', { onclick: more }, `Show more (${shown.toLocaleString('en')} of ${total.toLocaleString('en')})`)] : [];
}

/** Returns a search field that the key "/" selects. */
export function search(label, value, changed) {
  return h('input', {
    type: 'search', class: 'search', placeholder: label, 'aria-label': label, value, spellcheck: 'false',
    autocomplete: 'off', autocapitalize: 'off', oninput: event => changed(event.target.value),
  });
}

/** Returns a message in place of content. */
export function notice(title, text = '', ...actions) {
  return h('div', { class: 'notice' }, h('strong', {}, title), text && h('p', {}, text), actions);
}

/** Asks before input is lost. Returns whether the user agreed. */
export function confirmDiscard() {
  return confirm('Discard your changes?', 'They have not been saved.', 'Discard');
}

/** Asks before a change. Returns whether the user agreed. */
export function confirm(title, text, action) {
  return new Promise(resolve => {
    const dialog = h('dialog', { onclose: () => { dialog.remove(); resolve(dialog.returnValue === 'yes'); } },
      h('h2', {}, title),
      h('p', {}, text),
      h('div', { class: 'actions' },
        h('button', { onclick: () => dialog.close('') }, 'Cancel'),
        h('button', { class: 'primary', autofocus: true, onclick: () => dialog.close('yes') }, action)));
    document.body.append(dialog);
    dialog.showModal();
  });
}
