// Fields for durations and sizes. They go to the broker as they are typed, with their units, so the
// console reads them as the API and the command line do.
import { html } from './lit-html.js';
import { exact } from './format.js';

export const DURATIONS = '30s, 5m, 12h or 7d';
export const SIZES = '64KiB, 512MiB or 2GiB';

/**
 * A duration as a field shows it.
 * @param {number | string | undefined} value milliseconds, or what was typed
 */
export const durationText = value => (typeof value === 'string' ? value : value ? exact(value) : '');

/**
 * A size as a field shows it, without rounding.
 * @param {number | undefined} bytes
 */
export function sizeText(bytes) {
  const power = [3, 2, 1].find(each => bytes && bytes % 1024 ** each === 0) ?? 0;
  return bytes ? `${bytes / 1024 ** power}${['B', 'KiB', 'MiB', 'GiB'][power]}` : '';
}

/**
 * @param {string} name
 * @param {string} value
 * @param {string} placeholder
 * @param {string} [examples]
 */
export const unitInput = (name, value, placeholder, examples = DURATIONS) => html`<input name=${name} value=${value}
  placeholder=${placeholder} title=${`With its unit, such as ${examples}`} autocomplete="off" spellcheck="false">`;

/**
 * Returns what a field has, or 0 if it is empty. Throws for any other number without a unit.
 * @param {FormData} data
 * @param {string} name
 * @param {string} [examples]
 */
export function withUnit(data, name, examples = DURATIONS) {
  const text = String(data.get(name) ?? '').trim();
  if (Number(text) === 0) {
    return 0;
  }
  if (/^[\d\s.,_'e+-]+$/i.test(text)) {
    throw new Error(`“${text}” needs a unit, as in ${examples}.`);
  }
  return text;
}
