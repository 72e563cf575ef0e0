// The live figures: one stream for the whole page, and none while nobody sees it.
import * as api from './api.js';

/** Figures come every second. A stream that is silent for this long leads to a broker that hangs or is cut off. */
const SILENCE_MILLIS = 8_000;

export class Live {
  /** @type {Record<string, any>} */
  #wanted = {};
  /** @type {EventSource | undefined} */
  #stream;
  #running = false;
  #taken = 0;
  #silence = 0;
  /** Seconds between two updates; 0 while paused. */
  pace = 1;
  /** Whether the broker answers. */
  connected = true;

  /** @param {(figures: any) => void} take @param {() => void} disconnected */
  constructor(take, disconnected) {
    this.take = take;
    this.disconnected = disconnected;
    document.addEventListener('visibilitychange', this.#open);
  }

  /** Has the figures of these topics, too. @param {Record<string, any>} wanted as `/live` takes it */
  watch(wanted) {
    this.#wanted = wanted;
    this.#running = true;
    this.#taken = 0;
    this.#open();
  }

  stop() {
    this.#running = false;
    this.#open();
  }

  /** @param {number} seconds */
  setPace(seconds) {
    this.pace = seconds;
    this.#open();
  }

  #open = () => {
    this.#stream?.close();
    this.#stream = undefined;
    clearTimeout(this.#silence);
    if (!this.#running || this.pace === 0 || document.hidden) {
      return;
    }
    const stream = new EventSource(api.url('/live', this.#wanted));
    this.#stream = stream;
    this.#expect();
    stream.onmessage = event => {
      this.#expect();
      // Some milliseconds early is not a second too early.
      if (performance.now() - this.#taken > this.pace * 1000 - 300) {
        this.#taken = performance.now();
        this.connected = true;
        this.take(JSON.parse(event.data));
      }
    };
    stream.onerror = () => {
      this.#disconnect();
      if (stream.readyState === EventSource.CLOSED) {
        this.lost();
      }
    };
  };

  #expect() {
    clearTimeout(this.#silence);
    this.#silence = setTimeout(() => {
      this.#disconnect();
      this.#open();
    }, SILENCE_MILLIS);
  }

  #disconnect() {
    this.connected = false;
    this.disconnected();
  }

  /** The broker has refused the stream: perhaps it has restarted, and the login is over. */
  lost = () => {};
}
