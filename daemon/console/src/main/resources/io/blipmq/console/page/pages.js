// Reads a topic's messages page by page, in both directions. The broker ends a page early if finding
// its messages costs too much, so a search goes on by itself, and says how far it has looked.
import { html } from './lit-html.js';
import * as api from './api.js';
import { failure, noMatch, notRead } from './fields.js';
import { asOf, count, number, time } from './format.js';

/** After this many messages without a match, a search goes on only if somebody asks for it. */
const PATIENCE = 200_000;

/** So many messages from a time on come first: the first of them is in sight, and what was before it. */
const FROM_A_TIME = 8;

/** Partitions come one after the other. @param {any[]} messages */
const newestFirst = messages => messages.sort((a, b) => b.created.localeCompare(a.created) || b.offset - a.offset);

/** Returns a position's offset in each partition. @param {string} position */
const offsets = position => position.split(',').map(Number);

export class MessagePages {
  /** Newest first. @type {any[]} */
  messages = [];
  /** Where older ones end, and newer ones begin. */
  #before = '';
  #after = '';
  /** Whether the oldest message has been reached, and whether the newest has. */
  #ended = false;
  #caughtUp = false;
  #busy = false;
  #idle = Promise.withResolvers();
  /** Whether the request on its way only checks what the page says, and so is not announced. */
  #checking = false;
  #closed = false;
  /** Why a step has failed, and how to try again. @type {{ error: api.ApiError, step: () => Promise<void> } | undefined} */
  #failure;
  /** The step that has run out of patience. @type {(() => Promise<void>) | undefined} */
  #paused;
  #searched = 0;
  #searchedInVain = 0;
  #loadedAt = Date.now();

  /**
   * @param {typeof import('./app.js').app} app
   * @param {string} topic
   * @param {object} pages
   * @param {Record<string, string | null>} pages.search as the API takes it
   * @param {number} pages.size
   * @param {boolean} [pages.isPart] whether the topic is only some names of a pattern topic
   * @param {string} [pages.before] the position at which the newest page ends
   * @param {string | null} [pages.from] the time at which the first page begins
   * @param {() => void} [pages.forbidden] is called if the key may not read the topic
   */
  constructor(app, topic, { search, size, isPart = false, before = '', from, forbidden }) {
    this.app = app;
    this.topic = topic;
    this.path = api.path('topics', topic, 'messages');
    this.search = search;
    this.size = size;
    this.isPart = isPart;
    this.upTo = from ? '' : before;
    this.from = from;
    this.forbidden = forbidden;
  }

  get #isSearch() {
    return Object.values(this.search).some(Boolean);
  }

  get #isLoading() {
    return this.#busy && !this.#checking;
  }

  /** The topics of the audit and of dead letters exist only from their first message on. */
  get #isMissing() {
    return this.#failure?.error.status === 404;
  }

  /** Whether {@link newer} can be called. */
  get hasBegun() {
    return !this.#isLoading && this.#after !== '';
  }

  /** Loads the first page. */
  begin = () => this.#run(this.#first);

  /** Loads the next older page. After a failure, or a long search in vain, that takes a click. */
  older = async () => {
    if (this.#after && !this.#ended && !this.#failure && !this.#paused) {
      await this.#run(this.#backwards);
    }
  };

  newer = () => this.#run(this.#forwards);

  /** Stops a search that nobody sees any more. */
  close() {
    this.#closed = true;
  }

  /** @param {() => Promise<void>} step @param {boolean} [checking] */
  async #run(step, checking = false) {
    if (this.#busy) {
      return;
    }
    [this.#busy, this.#checking, this.#paused] = [true, checking, undefined];
    this.#idle = Promise.withResolvers();
    try {
      await step();
      this.#failure = undefined;
    } catch (e) {
      const error = /** @type {api.ApiError} */ (e);
      this.#failure = { error, step: api.isTemporary(error) ? step : this.#first };
      if (this.#isMissing) {
        [this.messages, this.#after, this.#loadedAt] = [[], '', Date.now()];
      } else if (error.status === 403 && !this.#closed) {
        this.forbidden?.();
      }
    }
    this.#busy = false;
    this.#idle.resolve(undefined);
    this.app.draw();
  }

  /** @param {Record<string, string | number>} where */
  async #load(where) {
    const page = await api.get(this.path, { ...this.search, max: this.size, ...where });
    this.#searched += page.searched;
    this.#searchedInVain = page.messages.length > 0 ? 0 : this.#searchedInVain + page.searched;
    this.app.draw();
    return page;
  }

  #first = async () => {
    [this.messages, this.#before, this.#after] = [[], this.upTo, ''];
    [this.#ended, this.#caughtUp, this.#checking] = [false, !this.upTo && !this.from, false];
    [this.#searched, this.#searchedInVain, this.#loadedAt] = [0, 0, Date.now()];
    await (this.from ? this.#forwards() : this.#backwards());
  };

  #backwards = async () => {
    const page = await this.#load({ before: this.#before });
    // Other names' messages do not count as searched.
    this.#ended = page.before === this.#before || (page.searched === 0 && !this.isPart);
    this.#before = page.before;
    this.#after ||= page.after;
    this.messages = this.messages.concat(newestFirst(page.messages));
    this.#paused = !this.#ended && this.#searchedInVain >= PATIENCE ? this.#backwards : undefined;
  };

  /** Goes on to the next match, but stops once it has passed the message that is the newest now. */
  #forwards = async () => {
    const asked = Date.now();
    const end = offsets((await api.get(this.path, { before: '', max: 1 })).after);
    const isSearched = (/** @type {number} */ partition) => partition === Number(this.search.partition || partition);
    const max = this.from && this.messages.length === 0 ? FROM_A_TIME : this.size;
    this.#searchedInVain = 0;
    let page;
    do {
      page = await this.#load({ after: this.#after || `time:${this.from}`, max });
      this.#caughtUp = page.after === this.#after || offsets(page.after).every((offset, i) => offset >= end[i] || !isSearched(i));
      this.#before ||= page.before;
      this.#after = page.after;
    } while (page.messages.length === 0 && !this.#caughtUp && this.#searchedInVain < PATIENCE && !this.#closed);
    this.messages = newestFirst(page.messages).concat(this.messages);
    this.#paused = page.messages.length === 0 && !this.#caughtUp ? this.#forwards : undefined;
    this.#loadedAt = this.#caughtUp ? asked : this.#loadedAt;
  };

  /** Fills an empty list with what has arrived. Without a search, that is the newest page. */
  #check = () => this.#run(async () => {
    await this.#forwards();
    if (this.messages.length > 0 && !this.#caughtUp && !this.#isSearch) {
      await this.#first();
    }
  }, true);

  #goOn = async () => {
    const step = this.#failure?.step ?? this.#paused;
    this.#searchedInVain = 0;
    await (step && this.#run(step));
  };

  /** Removes the messages that the topic no longer has. They are the last rows, so no other row moves. */
  async dropDeleted() {
    const first = offsets((await api.get(this.path, { after: '', max: 1 })).before);
    // An emptied list could not begin again during another step, and would say that the topic is empty.
    while (this.#busy) {
      await this.#idle.promise;
    }
    this.messages = this.messages.filter(message => message.offset >= first[message.partition]);
    this.app.draw();
    if (this.messages.length === 0) {
      await this.begin();
    }
  }

  /** How far a search has looked, and how old the list is. */
  status() {
    const isComplete = this.#ended && this.#caughtUp;
    const found = this.#isSearch && (this.#after || this.#isMissing) ? `${number(this.messages.length)} found among ${isComplete ? 'all ' : ''}${number(this.#searched)}`
      : this.isPart && this.#after ? `${count(this.messages.length, 'message')} of ${this.topic}${isComplete ? '' : ' so far'}` : '';
    return html`<span class="muted" role="status">${this.#isLoading && (this.#isSearch || this.isPart) ? 'Searching …' : ''} ${found} ${asOf(this.#loadedAt)}
      ${this.messages.length === 0 ? '' : this.#failure ? failure(this.app, this.#failure.error, this.#goOn)
        : this.#paused ? html`<button class="link" @click=${this.#goOn}>Look further</button>` : ''}</span>`;
  }

  /**
   * What stands in place of an empty list. While it says that there is nothing, that is checked again.
   * @param {unknown} nothing for a topic that has no messages
   * @param {unknown} [missing] for a topic that does not exist
   */
  empty(nothing, missing = nothing) {
    if (this.messages.length > 0) {
      return '';
    }
    if (this.#isMissing) {
      // The broker would count each automatic check as a refused request.
      return html`${this.#isSearch ? noMatch() : missing}<p>Checked at ${time(this.#loadedAt)}. <button class="link" @click=${this.#goOn}>Check again</button></p>`;
    }
    if (this.#failure) {
      return notRead(this.app, this.topic, this.#failure.error, this.#goOn);
    }
    if (this.#paused) {
      return html`<strong>Nothing found among ${this.#caughtUp ? 'the latest ' : ''}${number(this.#searched)} messages</strong><button @click=${this.#goOn}>Look further</button>`;
    }
    if (this.#isLoading || !this.#ended) {
      return '';
    }
    if (!this.upTo && this.app.live.pace > 0) {
      this.app.repeat(this.#check);
    }
    return this.#isSearch || this.upTo || this.from ? noMatch() : nothing;
  }
}
