// For keys that may not manage the broker: they can still read and publish what they are for.
import { html } from '../lit-html.js';
import * as api from '../api.js';
import { head } from '../frame.js';

/** @param {import('../app.js').app} app */
export default app => ({
  title: 'Overview',
  view: () => html`
    ${head(app, 'Overview')}
    <p class="notice"><span>${!app.may.publish && location.hash.startsWith('#/publish') ? html`<b>This console is read-only,</b> so it cannot publish.`
      : html`<b>${api.me.name}</b> may not manage the broker, so ${app.may.watch ? 'this screen is not available' : 'statistics and lists are not available'}.`}
      You can browse messages in the topics that this key may read.</span></p>
    <form class="filters" @submit=${(/** @type {SubmitEvent} */ event) => {
      event.preventDefault();
      const topic = String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get('topic'));
      app.go(`${api.path('topics', topic)}?tab=messages`);
    }}>
      <input name="topic" aria-label="Topic" placeholder="Topic" required autocomplete="off" spellcheck="false">
      <button class="primary">Show messages</button>
    </form>`,
});
