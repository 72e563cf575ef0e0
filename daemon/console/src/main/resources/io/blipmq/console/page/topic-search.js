// Finds topics by any part of their names, or by a pattern.
import * as api from './api.js';

/** @param {string} text */
export const isPattern = text => /[+#]/.test(text);

/**
 * Returns the parameters of a search. The broker lists its own topics only for a prefix with $.
 * @param {string} text
 */
export const searchFor = text => ({ search: text || undefined, ...(text.startsWith('$') && { prefix: '$' }) });

/**
 * Returns the first matching names, starting with those that begin with the text.
 * @param {string} text
 * @param {number} limit
 * @returns {Promise<string[]>}
 */
export async function suggestTopics(text, limit) {
  const pages = await Promise.all([{ prefix: text }, searchFor(text)].map(by => api.get('/topics', { ...by, limit })));
  const names = pages.flatMap(page => page.topics ?? []).map(each => each.topic);
  return [...new Set(names)].slice(0, limit);
}
