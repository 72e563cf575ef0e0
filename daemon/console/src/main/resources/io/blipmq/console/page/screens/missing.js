import { html } from '../lit-html.js';
import { head } from '../frame.js';

/** @param {import('../app.js').app} app */
export default app => ({
  title: 'Not found',
  view: () => html`${head(app, 'Page not found')}<p><a href="#/">Go to the overview</a></p>`,
});
