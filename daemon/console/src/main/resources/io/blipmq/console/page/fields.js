// Filters above a list. They live in the address.
import { html } from './lit-html.js';

let typing = 0;

/** What stands in place of a list that a search has emptied. @param {string} [text] */
export const noMatch = text => html`<strong>No match</strong>Nothing here matches ${text ? `“${text}”` : 'the search'}.`;

/**
 * A field whose text is a parameter of the address.
 * @param {import('./app.js').app} app
 * @param {string} name
 * @param {string} label
 * @param {{ type?: string, wide?: boolean }} [more]
 */
export const field = (app, name, label, { type = 'search', wide = false } = {}) => html`
  <input class=${wide ? 'wide' : ''} type=${type} aria-label=${label} placeholder=${label} autocomplete="off" spellcheck="false"
    .value=${app.query.get(name) ?? ''} @input=${(/** @type {Event} */ e) => {
      clearTimeout(typing);
      const { value } = /** @type {HTMLInputElement} */ (e.target);
      typing = setTimeout(() => app.set({ [name]: value.trim() }), 250);
    }}>`;

/**
 * A time that is a parameter of the address: there in UTC, for others may live elsewhere.
 * @param {import('./app.js').app} app
 * @param {string} name
 * @param {string} label
 */
export function moment(app, name, label) {
  const date = new Date(app.query.get(name) ?? '');
  const here = new Date(date.getTime() - date.getTimezoneOffset() * 60_000);
  return html`<label>${label} <input type="datetime-local" .value=${isNaN(date.getTime()) ? '' : here.toISOString().slice(0, 16)}
    @change=${(/** @type {Event} */ e) => {
      const { value } = /** @type {HTMLInputElement} */ (e.target);
      app.set({ [name]: value && new Date(value).toISOString() });
    }}></label>`;
}

/**
 * A choice that is a parameter of the address.
 * @param {import('./app.js').app} app
 * @param {string} name
 * @param {string} label
 * @param {[string, string][]} choices value and text; the first is what there is without a parameter
 */
export const choice = (app, name, label, choices) => html`<span class="choice" role="group" aria-label=${label}>
  ${choices.map(([value, text], i) => html`<button type="button" aria-pressed=${(app.query.get(name) ?? choices[0][0]) === value}
    @click=${() => app.set({ [name]: i === 0 ? undefined : value })}>${text}</button>`)}</span>`;
