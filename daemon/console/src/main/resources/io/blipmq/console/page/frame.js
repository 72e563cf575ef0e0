// What stands around each screen: where one can go, and notes.
import { html } from './lit-html.js';
import { me } from './api.js';
import { ago, time } from './format.js';
import { icon, logo } from './icons.js';
import { jump } from './jump.js';

/** @typedef {import('./app.js').app} App */

/** @type {[string, [string, string, Parameters<typeof icon>[0]][]][]} */
export const menu = [
  ['', [['', 'Overview', 'overview']]],
  ['Messages', [
    ['topics', 'Topics', 'topics'],
    ['groups', 'Groups', 'groups'],
    ['dead-letters', 'Dead letters', 'dead'],
    ['delayed', 'Delayed', 'delayed'],
    ['schedules', 'Schedules', 'schedules'],
    ['retained', 'Retained', 'retained'],
    ['publish', 'Publish', 'publish'],
  ]],
  ['Clients', [
    ['connections', 'Connections', 'connections'],
    ['sessions', 'MQTT sessions', 'sessions'],
    ['connectors', 'Connectors', 'connectors'],
    ['keys', 'Keys', 'keys'],
    ['bans', 'Bans', 'bans'],
  ]],
  ['Broker', [
    ['cluster', 'Cluster', 'cluster'],
    ['journal', 'Journal', 'journal'],
    ['settings', 'Settings', 'settings'],
    ['audit', 'Audit', 'audit'],
  ]],
];

/** Whether the key has the permission that a screen needs. @param {App} app @param {string} screen */
export const mayOpen = (app, screen) =>
  ['keys', 'bans', 'settings', 'audit'].includes(screen) ? app.may.manage : screen === 'publish' ? app.may.publish : app.may.watch || screen === 'topic';

/** Whether the menu leads there: a single node has no cluster. @param {App} app @param {string} path */
export const isThere = (app, path) => (path === '' || mayOpen(app, path)) && (path !== 'cluster' || app.cluster?.node !== undefined);

/** For keys that may not see the figures. @type {typeof menu} */
const few = [['', [['', 'Overview', 'overview'], ['publish', 'Publish', 'publish']]]];

/**
 * @param {App} app
 * @param {string} place
 * @param {import('./app.js').Screen | undefined} screen
 */
export function frame(app, place, screen) {
  const here = place.split('/')[1] ?? '';
  return html`<div class="frame">
    <a class="skip" href="#main" @click=${skip}>Skip to content</a>
    <div class=${app.menu ? 'side open' : 'side'} id="menu" @keydown=${(/** @type {KeyboardEvent} */ e) => e.key === 'Escape' && toggle(app)}>
      <a class="brand" href="#/">${logo}<span>BlipMQ <small>${location.host}</small></span></a>
      <nav aria-label="Screens">
        <button class="jump" @click=${() => jump(app)}>${icon('search')} Go to … <kbd>/</kbd></button>
        ${(app.may.watch ? menu : few).map(([title, items]) => html`
          ${title ? html`<h2>${title}</h2>` : ''}
          ${items.filter(([path]) => isThere(app, path)).map(([path, name, picture]) => html`
            <a href=${`#/${path}`} aria-current=${here === path ? 'page' : 'false'}>${icon(picture)}${name}${badge(app, path)}</a>`)}`)}
      </nav>
      <footer>
        ${app.may.publish ? '' : html`<p><span class="tag warning">read only</span></p>`}
        ${app.about ? html`<p>BlipMQ ${app.about.version}</p>` : ''}
        <p>${me.name} ${me.key_required ? html`· <button class="link" @click=${app.logout}>Log out</button>` : ''}</p>
      </footer>
    </div>
    <main id="main" tabindex="-1" @click=${() => app.menu && toggle(app)}>
      ${staleness(app)}
      ${screen ? screen.view() : ''}
    </main>
  </div>${notes(app)}`;
}

/** Says how old the figures are, unless they are live. @param {App} app */
function staleness({ live }) {
  if (!live.connected) {
    return html`<p class="notice error" role="alert"><span><b>The broker is not responding.</b> These figures are from ${time(live.at)}. This page will reconnect automatically.</span></p>`;
  }
  return live.pace > 0 ? '' : html`<p class="notice"><span><b>Frozen since ${time(live.at)}</b> (${ago(live.at)}). Choose Live to update the figures.</span></p>`;
}

/** How many things there are that somebody should look at. @param {App} app @param {string} path */
function badge(app, path) {
  const count = path === '' ? app.findings : 0;
  return count ? html`<span class="badge error"><span class="hidden">, findings: </span>${count}</span>` : '';
}

/** @param {App} app */
function toggle(app) {
  app.menu = !app.menu;
  app.draw();
}

/** @param {Event} event */
function skip(event) {
  event.preventDefault();
  document.querySelector('main')?.focus();
}

/**
 * The head of a screen: its name, and what can be done.
 * @param {App} app
 * @param {unknown} title
 * @param {{ crumb?: unknown, actions?: unknown }} [more]
 */
export function head(app, title, { crumb, actions } = {}) {
  return html`<header class="head">
    ${crumb ? html`<p class="crumb">${crumb}</p>` : ''}
    <button class="plain menu-button" aria-label="Menu" aria-controls="menu" aria-expanded=${app.menu}
      @click=${(/** @type {Event} */ e) => { e.stopPropagation(); toggle(app); }}>${icon('menu')}</button>
    <h1>${title}</h1>
    <span class="space"></span>
    ${actions ?? ''}
    ${app.may.watch ? pace(app) : ''}
  </header>`;
}

/** How often the figures change, and whether at all. @param {App} app */
function pace(app) {
  const { live } = app;
  return html`<span class="choice" role="group" aria-label="Live figures">
    ${[[1, live.connected ? 'Live' : 'Offline'], [5, '5 s'], [0, 'Frozen']].map(([seconds, text]) => html`<button type="button"
      aria-pressed=${live.pace === seconds}
      @click=${() => { live.setPace(/** @type {number} */ (seconds)); app.draw(); }}>${text}</button>`)}
  </span>`;
}

/** @param {App} app */
export function notes(app) {
  return html`<div class="notes" role="status">${app.notes.map((/** @type {any} */ note) => html`
    <div class=${note.error ? 'note error' : 'note'}>${note.text}
      <button aria-label="Close" @click=${() => app.hush(note)}>${icon('close')}</button></div>`)}</div>`;
}
