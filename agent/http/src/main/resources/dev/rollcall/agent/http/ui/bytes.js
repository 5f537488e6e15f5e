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
