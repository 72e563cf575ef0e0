// Questions. What destroys something first shows what that would be, and wants the name typed.
import { html, render } from './lit-html.js';

/** What a form answers that can be sent again. */
export const STAY = Symbol('stay');

let opened = 0;

/** The open dialogs that can change something. @type {Set<{ outdate: () => void, unanswered: () => string }>} */
const questions = new Set();

/**
 * Leaves the open dialogs to be read, but no longer to be sent. After a restart, the offsets and IDs
 * that they rely on may mean something else.
 */
export const outdateDialogs = () => questions.forEach(question => question.outdate());

/** Returns the warnings of the open dialogs whose actions the broker has not answered. */
export const unconfirmed = () => [...questions].map(question => question.unanswered()).filter(Boolean);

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
 * @param {boolean} [dialog.keep] Escape does not close it, because what it shows cannot be shown again
 * @param {() => void} [dialog.closed]
 * @param {() => boolean} [dialog.ready] whether the button can be pressed
 * @param {(data: FormData) => Promise<unknown>} dialog.submit may throw: the dialog says why and stays, as it does with {@link STAY}
 */
export function ask({ title, body, button, dismiss = 'Cancel', danger = false, wide = false, only = false, keep = false, ready = () => true, submit, closed }) {
  const element = document.createElement('dialog');
  element.className = wide ? 'wide' : '';
  const id = `dialog-${++opened}`;
  element.setAttribute('aria-labelledby', id);
  let failure = '';
  let busy = false;
  let answered = true;
  let outdated = false;
  const question = {
    outdate() {
      outdated = true;
      draw();
    },
    unanswered: () => (answered || !failure ? '' : `${title}: ${failure}`),
  };

  /** @param {SubmitEvent} event */
  async function send(event) {
    event.preventDefault();
    if (busy || outdated || !ready()) {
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
      answered = /** @type {{ status?: number }} */ (e).status !== 0;
      // A change of the login closes the dialog, which would look like success.
      if (!element.open) {
        tell('Not confirmed', failure);
      }
    }
    busy = false;
    draw();
  }

  function draw() {
    render(html`<form @submit=${send} @input=${() => setTimeout(draw)}>
      <h2 id=${id}>${title}</h2>
      ${body()}
      ${failure ? html`<p class="error-text" role="alert">${failure}</p>` : ''}
      ${outdated ? html`<p class="notice warning" role="alert">The console has reconnected, and the broker may have restarted. Close this dialog, check the current state, and open it again.</p>` : ''}
      <div class="buttons">
        ${only ? '' : html`<button type="button" @click=${() => element.close()}>${dismiss}</button>`}
        <button class=${danger ? 'primary danger' : 'primary'} ?disabled=${busy || outdated || !ready()}>${button}</button>
      </div>
    </form>`, element);
  }

  if (keep) {
    element.setAttribute('closedby', 'none');
    // For browsers without that attribute.
    element.addEventListener('cancel', event => event.preventDefault());
  }
  if (!only && !keep) {
    questions.add(question);
  }
  element.addEventListener('close', () => {
    questions.delete(question);
    element.remove();
    closed?.();
  });
  document.body.append(element);
  draw();
  element.showModal();
  return draw;
}

/** Says something at length. @param {string} title @param {unknown} body */
export const tell = (title, body) =>
  ask({ title, button: 'Close', only: true, wide: true, body: () => body, submit: async () => {} });

/**
 * Returns a topic's name as it is meant. Spaces around it are legal, but nobody sees them, so this asks.
 * @param {string} typed
 * @returns {Promise<string | undefined>} nothing if the question is canceled
 */
export async function topicName(typed) {
  return typed === typed.trim() ? typed : new Promise(resolve => ask({
    title: 'Which topic do you mean?',
    button: 'Continue',
    body: () => html`<p>The name begins or ends with a space, which makes it another topic.</p>
      <fieldset class="options"><legend class="hidden">Topic</legend>
        <label class="check"><input type="radio" name="topic" value=${typed.trim()} checked> “${typed.trim()}”, without the space</label>
        <label class="check"><input type="radio" name="topic" value=${typed}> “${typed}”, as typed</label>
      </fieldset>`,
    submit: async data => resolve(String(data.get('topic'))),
    closed: () => resolve(undefined),
  }));
}

/**
 * Asks before something is destroyed. If the preview has `at_most` or `expect`, the action fails with 409
 * rather than delete anything else, and the question is asked again with a new preview.
 * @template {Record<string, any>} T
 * @param {object} question
 * @param {string} question.title
 * @param {string} [question.name] what has to be typed; none for an action that destroys nothing
 * @param {string} question.button
 * @param {string} [question.verb] what the action does to messages
 * @param {() => Promise<T>} question.preview what would happen
 * @param {(preview: T) => unknown} question.describe
 * @param {(preview: T) => Promise<unknown>} question.act does what the preview has shown, and no more
 */
export function confirm({ title, name = '', button, verb = 'delete', preview, describe, act }) {
  /** @type {T | undefined} */
  let shown;
  let typed = '';
  let failure = '';
  /** The preview that was out of date. @type {T | undefined} */
  let outdated;

  const look = () => preview().then(result => (shown = result), e => (failure = e.message)).finally(draw);

  /** @param {FormData} data */
  async function submit(data) {
    const found = /** @type {T} */ (shown);
    try {
      return await act(data.has('unbounded') ? { ...found, at_most: undefined } : found);
    } catch (e) {
      if (/** @type {{ status?: number }} */ (e).status !== 409 || (found.at_most ?? found.expect) === undefined) {
        throw e;
      }
      shown = undefined;
      await look();
      outdated = found;
      return STAY;
    }
  }

  const draw = ask({
    title,
    button,
    danger: name !== '',
    ready: () => shown !== undefined && typed === name,
    body: () => html`
      ${outdated ? html`<p class="notice warning" role="alert"><span><b>Nothing was deleted,</b> because something has been added or changed since the preview. Check the new one.</span></p>` : ''}
      <div aria-live="polite">${shown === undefined ? failure || 'Checking what would happen …' : describe(shown)}</div>
      ${outdated?.at_most === undefined ? '' : html`<label class="check"><input type="checkbox" name="unbounded"> Also ${verb} the messages that are added until I confirm</label>`}
      ${name ? html`<label>Type <code>${name}</code> to confirm
        <input autocomplete="off" spellcheck="false" autofocus @input=${(/** @type {InputEvent} */ e) => (typed = /** @type {HTMLInputElement} */ (e.target).value)}></label>` : ''}`,
    submit,
  });
  look();
}
