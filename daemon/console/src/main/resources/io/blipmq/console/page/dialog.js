// Questions. What destroys something first shows what that would be, and wants the name typed.
import { html, render } from './lit-html.js';

/** What a form answers that can be sent again. */
export const STAY = Symbol('stay');

/**
 * Opens a dialog around a form, and closes it when the form has been sent and has done its work.
 * @param {object} dialog
 * @param {string} dialog.title
 * @param {() => unknown} dialog.body drawn again after each input
 * @param {string} dialog.button
 * @param {string} [dialog.dismiss] the text of the button that does nothing
 * @param {boolean} [dialog.danger]
 * @param {boolean} [dialog.wide]
 * @param {boolean} [dialog.only] there is nothing to cancel
 * @param {() => boolean} [dialog.ready] whether the button can be pressed
 * @param {(data: FormData) => Promise<unknown>} dialog.submit may throw: the dialog says why and stays, as it does with {@link STAY}
 */
export function ask({ title, body, button, dismiss = 'Cancel', danger = false, wide = false, only = false, ready = () => true, submit }) {
  const element = document.createElement('dialog');
  element.className = wide ? 'wide' : '';
  element.setAttribute('aria-labelledby', 'dialog-title');
  let failure = '';
  let busy = false;

  /** @param {SubmitEvent} event */
  async function send(event) {
    event.preventDefault();
    if (busy || !ready()) {
      return;
    }
    busy = true;
    failure = '';
    draw();
    try {
      if ((await submit(new FormData(/** @type {HTMLFormElement} */ (event.target)))) !== STAY) {
        element.close();
      }
    } catch (e) {
      failure = /** @type {Error} */ (e).message;
    }
    busy = false;
    draw();
  }

  function draw() {
    render(html`<form @submit=${send} @input=${() => setTimeout(draw)}>
      <h2 id="dialog-title">${title}</h2>
      ${body()}
      ${failure ? html`<p class="error-text" role="alert">${failure}</p>` : ''}
      <div class="buttons">
        ${only ? '' : html`<button type="button" @click=${() => element.close()}>${dismiss}</button>`}
        <button class=${danger ? 'primary danger' : 'primary'} ?disabled=${busy || !ready()}>${button}</button>
      </div>
    </form>`, element);
  }

  element.addEventListener('close', () => element.remove());
  document.body.append(element);
  draw();
  element.showModal();
  return draw;
}

/** Says something at length. @param {string} title @param {unknown} body */
export const tell = (title, body) =>
  ask({ title, button: 'Close', only: true, wide: true, body: () => body, submit: async () => {} });

/**
 * Asks before something is destroyed.
 * @template T
 * @param {object} question
 * @param {string} question.title
 * @param {string} question.name what has to be typed
 * @param {string} question.button
 * @param {() => Promise<T>} question.preview what would happen
 * @param {(preview: T) => unknown} question.describe
 * @param {(preview: T) => Promise<unknown>} question.act does what the preview has shown, and no more
 */
export function confirm({ title, name, button, preview, describe, act }) {
  /** @type {T | undefined} */
  let shown;
  let typed = '';
  let failure = '';
  const draw = ask({
    title,
    button,
    danger: true,
    ready: () => shown !== undefined && typed === name,
    body: () => html`
      <div aria-live="polite">${shown === undefined ? failure || 'Checking what would happen …' : describe(shown)}</div>
      <label>Type <code>${name}</code> to confirm
        <input autocomplete="off" spellcheck="false" autofocus @input=${(/** @type {InputEvent} */ e) => (typed = /** @type {HTMLInputElement} */ (e.target).value)}></label>`,
    submit: () => act(/** @type {T} */ (shown)),
  });
  preview().then(result => (shown = result), e => (failure = e.message)).finally(draw);
}
