// Goes anywhere by its name.
import { html, render } from './lit-html.js';
import * as api from './api.js';
import { isThere, menu } from './frame.js';
import { isInside } from './names.js';
import { suggestTopics } from './topic-search.js';

/** @typedef {import('./app.js').app} App */

const RETRY_MILLIS = 2_000;

/** Opens it with /, or Ctrl and K, unless somebody is typing. @param {App} app @param {KeyboardEvent} event */
export function shortcut(app, event) {
  const target = /** @type {HTMLElement} */ (event.target);
  const typing = target.matches('input, textarea, select') || document.querySelector('dialog[open]');
  if ((event.key === 'k' && (event.ctrlKey || event.metaKey)) || (event.key === '/' && !typing)) {
    event.preventDefault();
    if (app.may.watch && !document.querySelector('dialog[open]')) {
      jump(app);
    }
  }
}

/** @param {App} app */
export function jump(app) {
  const element = document.createElement('dialog');
  element.className = 'jumper';
  element.setAttribute('aria-label', 'Go to');
  const screens = menu.flatMap(([, items]) => items).filter(([path]) => isThere(app, path)).map(([path, name]) => ({ name, kind: 'screen', hash: `/${path}` }));
  /** @type {{ name: string, kind: string, hash: string }[]} */
  let found = screens;
  let at = 0;
  let turn = 0;
  let nothing = 'No match';

  /** @param {string} text */
  async function look(text) {
    const mine = ++turn;
    at = 0;
    found = screens.filter(each => each.name.toLowerCase().includes(text.toLowerCase()));
    nothing = 'Searching …';
    draw();
    if (text === '') {
      return;
    }
    let failure = '';
    const [topics, groups] = await Promise.all([suggestTopics(text, 8), api.get('/groups', { totals: true, search: text, limit: 8 })]).catch(e => {
      failure = e.message;
      if (api.isTemporary(e)) {
        setTimeout(() => element.open && mine === turn && look(text), RETRY_MILLIS);
      }
      return /** @type {[string[], any]} */ ([[], { groups: [] }]);
    });
    if (mine === turn) {
      nothing = failure || 'No match';
      found = found.concat(
        topics.map(topic => (isInside(topic, text) && !topic.includes(text) && !topics.includes(text)
          ? { name: text, kind: `in ${topic}`, hash: `${api.path('topics', topic)}?${new URLSearchParams({ name: text })}` }
          : { name: topic, kind: 'topic', hash: api.path('topics', topic) })),
        groups.groups.map((/** @type {any} */ { topic, group }) => ({ name: `${group} of ${topic}`, kind: 'group', hash: api.path('groups', topic, group) })));
      draw();
    }
  }

  /** @param {number} i */
  function choose(i) {
    if (found[i]) {
      element.close();
      app.go(found[i].hash);
    }
  }

  /** @param {KeyboardEvent} event */
  function key(event) {
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (by) {
      event.preventDefault();
      at = Math.min(found.length - 1, Math.max(0, at + by));
      draw();
    } else if (event.key === 'Enter') {
      event.preventDefault();
      choose(at);
    }
  }

  const draw = () => render(html`
    <input role="combobox" aria-label="Topic, group or screen" aria-expanded="true" aria-controls="jump-list" aria-activedescendant=${`jump-${at}`}
      placeholder="Topic, group or screen" autocomplete="off" spellcheck="false" autofocus
      @keydown=${key} @input=${(/** @type {any} */ e) => look(e.target.value.trim())}>
    <ul id="jump-list" role="listbox" aria-label="Found">${found.map((each, i) => html`
      <li id=${`jump-${i}`} role="option" aria-selected=${i === at} @click=${() => choose(i)}>${each.name} <span class="muted">${each.kind}</span></li>`)}
      ${found.length === 0 ? html`<li role="option" aria-selected="false" class="muted">${nothing}</li>` : ''}</ul>`, element);

  element.addEventListener('close', () => element.remove());
  element.addEventListener('click', event => event.target === element && element.close());
  document.body.append(element);
  draw();
  element.showModal();
}
