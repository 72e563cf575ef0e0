// Reads a topic's messages backwards, page by page. The broker ends a page early if finding its
// messages costs too much, so a search goes on by itself, and says how far it has looked.
import { html } from './lit-html.js';
import * as api from './api.js';
import { noMatch, notLoaded } from './fields.js';
import { asOf, number } from './format.js';

/** After this many messages without a match, a search goes on only if somebody asks for it. */
const PATIENCE = 200_000;

/** Partitions come one after the other. @param {any[]} messages */
const newestFirst = messages => messages.sort((a, b) => b.created.localeCompare(a.created) || b.offset - a.offset);

export class MessagePages {
  /** Newest first. @type {any[]} */
  messages = [];
  loading = false;
  /** Where older ones end, and newer ones begin. */
  #before;
  #after = '';
  #ended = false;
  /** Whether the newest messages are left out. */
  #isPartial;
  #failed = false;
  #missing = false;
  #searched = 0;
  #searchedInVain = 0;
  #loadedAt = Date.now();

  /**
   * @param {typeof import('./app.js').app} app
   * @param {string} topic
   * @param {object} pages
   * @param {Record<string, string | null>} pages.search as the API takes it
   * @param {number} pages.size
   * @param {string} [pages.before] the position at which the newest page ends
   * @param {() => boolean} [pages.forbidden] is called if the key may not read the topic, and returns whether it has dealt with that
   */
  constructor(app, topic, { search, size, before = '', forbidden }) {
    this.app = app;
    this.path = api.path('topics', topic, 'messages');
    this.search = search;
    this.size = size;
    this.forbidden = forbidden;
    this.#before = before;
    this.#isPartial = before !== '';
  }

  get isSearch() {
    return Object.values(this.search).some(Boolean);
  }

  /** Whether {@link newer} can be called. */
  get hasBegun() {
    return !this.loading && this.#after !== '';
  }

  /** @param {Record<string, string | number>} where */
  async #load(where) {
    this.loading = true;
    const page = await this.app.attempt(api.get(this.path, { ...this.search, max: this.size, ...where }).catch(error => {
      // The topics of the audit and of dead letters exist only from their first message on.
      this.#missing = error.status === 404;
      return this.#missing || (error.status === 403 && this.forbidden?.()) ? undefined : Promise.reject(error);
    }));
    this.loading = false;
    this.#ended ||= this.#missing;
    this.#failed = !page && !this.#missing;
    this.#searched += page?.searched ?? 0;
    return page;
  }

  /** Loads the next page. After a failure, or a long search in vain, that takes a click. */
  older = async () => {
    if (this.loading || this.#ended || this.#isStopped) {
      return;
    }
    const page = await this.#load({ before: this.#before });
    if (page) {
      this.#ended = page.before === this.#before || page.searched === 0;
      this.#searchedInVain = page.messages.length > 0 ? 0 : this.#searchedInVain + page.searched;
      this.#before = page.before;
      this.#after ||= page.after;
      this.messages = this.messages.concat(newestFirst(page.messages));
    }
  };

  get #isStopped() {
    return this.#failed || this.#searchedInVain >= PATIENCE;
  }

  #goOn = () => {
    this.#failed = false;
    this.#searchedInVain = 0;
    this.older();
  };

  /**
   * Begins with the first messages from a time on.
   * @param {string} time
   * @param {number} max
   */
  async since(time, max) {
    this.#isPartial = true;
    const page = await this.#load({ after: `time:${time}`, max });
    if (page) {
      [this.#before, this.#after, this.messages] = [page.before, page.after, newestFirst(page.messages)];
    }
  }

  newer = async () => {
    const page = await this.#load({ after: this.#after });
    if (page) {
      this.#after = page.after;
      this.messages = newestFirst(page.messages).concat(this.messages);
    }
  };

  /** Removes the messages that the topic no longer has. They are the last rows, so no other row moves. */
  async dropDeleted() {
    const first = (await api.get(this.path, { after: '', max: 1 })).before.split(',').map(Number);
    this.messages = this.messages.filter(message => message.offset >= first[message.partition]);
    this.app.draw();
  }

  /** How far a search has looked, and how old the list is. */
  status() {
    const found = this.isSearch ? `${number(this.messages.length)} found among ${this.#ended && !this.#isPartial ? 'all ' : ''}${number(this.#searched)}` : '';
    const stopped = this.#isStopped && !this.#ended && this.messages.length > 0;
    return html`<span class="muted" role="status">${this.loading && this.isSearch ? 'Searching …' : ''} ${found} ${asOf(this.#loadedAt)}
      ${stopped ? html`<button class="link" @click=${this.#goOn}>Look further</button>` : ''}</span>`;
  }

  /**
   * What stands in place of an empty list.
   * @param {unknown} nothing for a topic that has no messages
   * @param {unknown} [missing] for a topic that does not exist
   */
  empty(nothing, missing = nothing) {
    if (this.loading || !(this.#ended || this.#isStopped)) {
      return '';
    }
    if (this.#failed) {
      return notLoaded(this.#goOn);
    }
    if (!this.#ended) {
      return html`<strong>Nothing found among the latest ${number(this.#searched)}</strong><button @click=${this.#goOn}>Look further</button>`;
    }
    return this.isSearch || this.#isPartial ? noMatch() : this.#missing ? missing : nothing;
  }
}
