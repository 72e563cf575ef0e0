// A double click or a held key acts once. Otherwise its second half would repeat the action, or hit
// whatever has moved under the pointer.

/**
 * Stops the later clicks of a series, except on buttons that are marked with `data-repeats`.
 * @param {MouseEvent} event
 */
function onClick(event) {
  if (event.detail > 1 && /** @type {Element} */ (event.target).closest('button:not([data-repeats])')) {
    event.preventDefault();
    event.stopPropagation();
  }
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  if (event.repeat && event.key === 'Enter' && !(event.target instanceof HTMLTextAreaElement)) {
    event.preventDefault();
  }
}

export function ignoreRepeats() {
  addEventListener('click', onClick, { capture: true });
  addEventListener('keydown', onKey, { capture: true });
}
