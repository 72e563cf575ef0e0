// The names inside a pattern topic: which topic stores a name, and which names a screen is narrowed to.
import { html } from './lit-html.js';
import * as api from './api.js';
import { field } from './fields.js';
import { isPattern } from './topic-search.js';

/** @typedef {typeof import('./app.js').app} App */

/**
 * Whether a pattern matches a name, or every name of a narrower pattern.
 * @param {string} pattern
 * @param {string} names
 */
function covers(pattern, names) {
  const wide = pattern.split('/');
  const narrow = names.split('/');
  const open = wide.at(-1) === '#';
  const fixed = open ? wide.slice(0, -1) : wide;
  return !names.startsWith('$') && (open ? narrow.length >= fixed.length : narrow.length === fixed.length)
    && fixed.every((level, i) => (level === '+' ? narrow[i] !== '#' : level === narrow[i]));
}

/** Whether a name lies inside a pattern topic. @param {string} topic @param {string} names */
export const isInside = (topic, names) => topic !== names && isPattern(topic) && covers(topic, names);

/**
 * Returns the pattern topic that stores a name, if there is one.
 * @param {string} name
 * @returns {Promise<string | undefined>}
 */
export async function storingTopic(name) {
  const pages = await Promise.all(['#', '+'].map(contains => api.get('/topics', { search: name, contains })));
  return pages.flatMap(page => page.topics).map(each => each.topic).find(topic => isInside(topic, name));
}

/** A shared dead-letter topic has names too, but cannot be narrowed. @param {string} topic */
const canBeNarrowed = topic => isPattern(topic) && !topic.startsWith('$');

/**
 * Returns the names that the address asks for: by default the whole topic, and nothing for a name
 * outside it. In `orders/#`, the text 4711 means `orders/4711`.
 * @param {App} app
 * @param {string} topic
 */
export function wantedNames(app, topic) {
  const text = app.query.get('name');
  if (!text || !canBeNarrowed(topic)) {
    return topic;
  }
  const completed = topic.match(/[+#]/g)?.length === 1 ? [topic.replace(/[+#]/, () => text)] : [];
  return [text, ...completed].find(names => covers(topic, names));
}

/** @param {App} app @param {string} topic */
export const nameField = (app, topic) => (canBeNarrowed(topic) ? field(app, 'name', 'Name or pattern') : '');

/** What stands in place of the messages of a name outside the topic. @param {App} app @param {string} topic */
export const outside = (app, topic) => html`<strong>“${app.query.get('name')}” is not a name in ${topic}</strong>Type a whole name, or a narrower pattern.`;

/**
 * The column of names, for a topic that has them.
 * @param {string} topic
 * @param {(message: any) => string} [nameOf]
 * @returns {import('./table.js').Column<any>[]}
 */
export const nameColumns = (topic, nameOf = message => message.topic) =>
  (isPattern(topic) ? [{ title: 'Name', cell: message => html`<span class="name" title=${nameOf(message)}>${nameOf(message)}</span>` }] : []);
