// Conversions of keys and values, which may be any bytes.

/** Returns bytes as Base64, the format of the JSON gateway. */
export function encode(array) {
  let text = '';
  for (const byte of array) {
    text += String.fromCharCode(byte);
  }
  return btoa(text);
}

export function decode(base64) {
  return Uint8Array.from(atob(base64 ?? ''), character => character.charCodeAt(0));
}

/** Returns the text of bytes, or undefined if they are not text. */
export function textOf(array, cut) {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(array, { stream: cut });
    return /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f]/.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}

/** Stands for a carriage return, which a text area would replace. Unlike U+240D, it is in the usual fonts. */
const CR = '\u21b5';
/** Deeper JSON is shown as it is, because its indentation would outgrow it. */
const MAX_DEPTH = 32;
const JSON_TOKEN = /"(?:[^"\\]+|\\.)*"|[[{]\s*[\]}]|[[\]{},:]|[^\s"[\]{},:]+/g;

/** Returns a value for reading. JSON gets other white space only, so its numbers, escapes and repeated keys stay as written. */
export function readable(text) {
  return indented(text) ?? text.replace(/\r(?!\n)/g, '\\u000d');
}

/** Returns undefined unless the text is an object or a list in JSON. */
function indented(text) {
  try {
    JSON.parse(/^[[{]/.test(text) ? text : '');
  } catch {
    return undefined;
  }
  let depth = 0;
  let result = '';
  const line = () => `\n${'  '.repeat(depth)}`;
  for (const [token] of text.matchAll(JSON_TOKEN)) {
    if (token === '{' || token === '[') {
      depth++;
      result += token + line();
    } else if (token === '}' || token === ']') {
      depth--;
      result += line() + token;
    } else {
      result += token + (token === ',' ? line() : token === ':' ? ' ' : '');
    }
    if (depth > MAX_DEPTH) {
      return undefined;
    }
  }
  return result;
}

/**
 * Prepares a value for a text area, which has only line feeds. Returns undefined if an edit would change other bytes too.
 *
 * @returns {{ text: string, restore: (edited: string) => string, note?: string } | undefined}
 */
export function editable(value) {
  if (!value.includes('\r')) {
    return { text: value, restore: edited => edited };
  }
  if (!/\r(?!\n)|(?<!\r)\n/.test(value)) {
    return { text: value.replaceAll('\r', ''), restore: edited => edited.replaceAll('\n', '\r\n'), note: 'Lines end with CR LF.' };
  }
  return value.includes(CR)
    ? undefined
    : { text: value.replaceAll('\r', CR), restore: edited => edited.replaceAll(CR, '\r'), note: `${CR} is a carriage return.` };
}

/** Returns a key as text, with escapes if it is not text. */
export function keyName(base64) {
  const array = decode(base64);
  return textOf(array) ?? [...array].map(byte => byte > 0x20 && byte < 0x7f && byte !== 0x5c
    ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`).join('');
}

/** Returns the first key after all keys with a prefix. "\0" means the end of the store. */
export function prefixEnd(prefix) {
  for (let i = prefix.length - 1; i >= 0; i--) {
    if (prefix[i] < 0xff) {
      return Uint8Array.from([...prefix.slice(0, i), prefix[i] + 1]);
    }
  }
  return Uint8Array.of(0);
}

/** Returns the next possible key. */
export function after(base64) {
  return encode([...decode(base64), 0]);
}

export function hexDump(array) {
  const lines = [];
  for (let at = 0; at < array.length; at += 16) {
    const row = [...array.slice(at, at + 16)];
    lines.push(`${at.toString(16).padStart(6, '0')}  ${row.map(byte => byte.toString(16).padStart(2, '0')).join(' ').padEnd(47)}  ${
      row.map(byte => byte > 0x1f && byte < 0x7f ? String.fromCharCode(byte) : '.').join('')}`);
  }
  return lines.join('\n');
}
