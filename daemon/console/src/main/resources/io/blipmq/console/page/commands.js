// Commands for people to copy into a POSIX shell. Every value reaches the program as it is, and a
// command is one line without characters that disturb a terminal. Nothing else in the page quotes.

const PLAIN = /^[A-Za-z0-9_./:@%+,-]+$/;

/** Controls, and characters that are invisible or change the direction of text. */
const UNSAFE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u;

/** Systems limit the length of an argument, so longer payloads go through a pipe. */
const MAX_ARGUMENT = 1_000;

/**
 * Bytes with octal escapes, which printf and $'…' read alike.
 * @param {Uint8Array} bytes
 */
const escaped = bytes => Array.from(bytes, byte => {
  const character = String.fromCharCode(byte);
  return /[ -~]/.test(character) && !/[\\'"!`%]/.test(character) ? character : `\\${byte.toString(8).padStart(3, '0')}`;
}).join('');

/**
 * A command that prints the bytes.
 * @param {Uint8Array} bytes
 */
const printf = bytes => `printf -- '${escaped(bytes)}'`;

/**
 * The text as one word.
 * @param {string} text
 */
function word(text) {
  if (PLAIN.test(text)) {
    return text;
  }
  if (!UNSAFE.test(text)) {
    return `'${text.replaceAll("'", "'\\''")}'`;
  }
  const bytes = new TextEncoder().encode(text);
  // A substitution drops line feeds at its end; only those need $'…', which older shells lack.
  return text.endsWith('\n') ? `$'${escaped(bytes)}'` : `"$(${printf(bytes)})"`;
}

/**
 * A command of the command line.
 * @param {string} name such as `sub`
 * @param {string[]} values its arguments
 * @param {[string, string][]} [options] names and values
 */
export function blipmq(name, values, options = []) {
  const flags = options.map(([option, value]) => `${option}${value.startsWith('-') ? '=' : ' '}${word(value)}`);
  const words = values.map(word);
  const looksLikeOption = values.some(value => value.startsWith('-') && value.length > 1);
  return ['blipmq', name, ...(looksLikeOption ? [...flags, '--', ...words] : [...words, ...flags])].join(' ');
}

/**
 * The command that publishes a message again; none if the command line cannot express its key or headers.
 * @param {{ topic: string, payload: string, encoding: string, qos?: number, key?: string, headers?: Record<string, string> }} message
 * @param {Uint8Array} bytes its payload
 */
export function publishCommand({ topic, payload, encoding, qos, key, headers = {} }, bytes) {
  /** @type {[string, string][]} */
  const options = Object.entries(headers).map(([name, value]) => ['--header', `${name}=${value}`]);
  if (key !== undefined) {
    options.unshift(['--key', key]);
  }
  if (qos === 0) {
    options.push(['--qos', '0']);
  }
  if (Object.keys(headers).some(name => name.includes('=')) || options.some(([, value]) => value.includes('\0'))) {
    return undefined;
  }
  const fits = encoding !== 'base64' && payload !== '-' && payload.length <= MAX_ARGUMENT && !UNSAFE.test(payload);
  return fits ? blipmq('pub', [topic, payload], options) : `${printf(bytes)} | ${blipmq('pub', [topic, '-'], options)}`;
}

/**
 * The curl command that publishes a message again.
 * @param {{ payload: string, encoding: string, qos?: number, key?: string, headers?: Record<string, string> }} message
 * @param {string} url
 * @param {boolean} needsKey
 */
export function curlCommand({ payload, encoding, qos, key, headers }, url, needsKey) {
  const line = JSON.stringify({ payload, encoding, key, headers, qos: qos === 0 ? 0 : undefined });
  const authorization = needsKey ? '-H "Authorization: Bearer $BLIPMQ_API_KEY" ' : '';
  return `printf %s ${word(line)} | curl ${authorization}-H 'Content-Type: application/x-ndjson' --data-binary @- ${word(url)}`;
}
