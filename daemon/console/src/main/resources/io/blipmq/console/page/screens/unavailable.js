// Stands in for a screen whose files could not be loaded: the broker is down, or has another version
// now. A browser does not try such a file again, so the page is reloaded once the broker answers.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { head } from '../frame.js';

const RETRY_MILLIS = 2_000;

/** @param {typeof import('../app.js').app} app */
export default function unavailable(app) {
  let closed = false;

  async function retry() {
    const reachable = await api.isReachable();
    if (closed) {
      return;
    }
    if (reachable) {
      location.reload();
    } else {
      setTimeout(retry, RETRY_MILLIS);
    }
  }
  retry();

  return {
    title: 'Waiting for the broker',
    close: () => (closed = true),
    view: () => html`${head(app, 'Waiting for the broker')}
      <div class="card empty">This screen opens as soon as the broker answers.</div>`,
  };
}
