// What a person does with the console, for tests: finds things by what is written on them.
var patience = 30_000;

/** Waits until something is there. */
async function until(what, look) {
  const end = Date.now() + patience;
  for (;;) {
    const found = look();
    if (found) {
      return found;
    }
    if (Date.now() > end) {
      throw new Error(`${what} is not there: ${document.body.innerText}`);
    }
    await new Promise(next => setTimeout(next, 20));
  }
}

/** Where to look: a dialog covers everything else, and the screen comes before the menu. */
function stages() {
  const dialog = [...document.querySelectorAll('dialog[open]')].at(-1);
  return dialog ? [dialog] : [document.querySelector('main'), document].filter(Boolean);
}

var words = element => (element.getAttribute('aria-label') ?? element.innerText ?? '').trim();
var shown = element => element.checkVisibility({ visibilityProperty: true });

var see = text => until(text, () => document.body.innerText.includes(text) && 'seen');
var gone = text => until(`the end of ${text}`, () => !document.body.innerText.includes(text) && 'gone');

/** Returns a function that tells whether a text has appeared since this call, however briefly. */
function watchFor(text) {
  let appeared = false;
  new MutationObserver(() => (appeared ||= document.body.textContent.includes(text)))
    .observe(document.body, { subtree: true, childList: true, characterData: true });
  return () => appeared;
}

/** Follows a link, and waits until the last screen has been replaced. */
async function visit(hash) {
  const changed = Promise.withResolvers();
  const before = location.href;
  // The console's own listener may be added later, so this one waits for it.
  addEventListener('hashchange', () => setTimeout(changed.resolve), { once: true });
  location.hash = hash;
  await (location.href === before || changed.promise);
  return until(hash, () => !document.querySelector('#app[aria-busy=true]'));
}

/** Presses what says exactly that, or else what begins with it; a row only if there is nothing else. */
async function press(text) {
  const is = [each => words(each) === text, each => words(each).startsWith(text)];
  const target = await until(text, () => stages()
    .flatMap(stage => ['button, a, label.check', 'td'].map(selector => [...stage.querySelectorAll(selector)].filter(each => shown(each) && !each.disabled)))
    .flatMap(all => is.map(fits => all.find(fits)))
    .find(Boolean));
  target.click();
  return 'pressed';
}

/** Clicks twice at once, and again when the result shows. Returns how many changes the page has sent. */
async function doubleClick(label, result) {
  const send = fetch;
  let changes = 0;
  window.fetch = (url, options) => {
    changes += options?.method ? 1 : 0;
    return send(url, options);
  };
  const button = () => until(label, () => [...document.querySelectorAll('main button')].find(each => words(each) === label && !each.disabled));
  const click = (target, detail) => target.dispatchEvent(new MouseEvent('click', { bubbles: true, cancelable: true, detail }));
  const first = await button();
  click(first, 1);
  click(first, 1);
  await see(result);
  click(await button(), 2);
  await new Promise(requestAnimationFrame);
  return changes;
}

/** Waits for the field with that label. */
var field = label => until(`field ${label}`, () =>
  [...stages()[0].querySelectorAll('input, textarea, select')].find(each =>
    shown(each) && (each.getAttribute('aria-label') ?? each.labels?.[0]?.innerText ?? '').trim().startsWith(label)));

/** Fills in the field with that label. */
async function fill(label, value) {
  const target = await field(label);
  target.focus();
  target.value = value;
  target.dispatchEvent(new Event('input', { bubbles: true }));
  target.dispatchEvent(new Event('change', { bubbles: true }));
  return 'filled';
}

/** Lists the buttons of the screen and its rows that end beyond their table or the window. */
var outOfReach = () => [...document.querySelectorAll('main :is(.head, tbody) button')]
  .filter(each => shown(each) && each.getBoundingClientRect().right > Math.min(innerWidth, each.closest('.table')?.getBoundingClientRect().right ?? Infinity))
  .map(words).join();

/** Waits until everything is drawn; charts begin with the second figures. */
var settled = () => new Promise(next =>
  setTimeout(() => requestAnimationFrame(() => requestAnimationFrame(next)), document.querySelector('canvas') ? 1_500 : 100));

/**
 * Confirms a deletion while the screen's refresh is on its way, and has it refresh again just before
 * and after the answer. Returns the reads of topics and groups that follow the deletion.
 */
async function deleteDuringRefresh() {
  const { app } = await import(document.querySelector('script').src);
  const [send, take, title] = [fetch, app.live.take, document.title];
  const [held, released] = [Promise.withResolvers(), Promise.withResolvers()];
  const nextTask = () => new Promise(next => setTimeout(next));
  const late = [];
  let figures;
  let deletion;
  const refresh = () => document.title === title && take(figures);
  app.live.take = now => take((figures = now));
  window.fetch = async (url, options) => {
    if (options.method === 'DELETE') {
      deletion = send(url, options);
      const body = await (await deletion).text();
      refresh();
      await nextTask();
      setTimeout(refresh);
      return { ok: true, json: async () => JSON.parse(body || '{}') };
    }
    if (!options.method && /\/topics\/|[?&]topic=/.test(url)) {
      held.resolve();
      await released.promise;
      if (deletion) {
        late.push(url);
      }
    }
    return send(url, options);
  };
  await held.promise;
  await until('the figures', () => figures);
  await press('Delete');
  await nextTask();
  await deletion;
  released.resolve();
  await see('was deleted');
  await until('the list', () => document.title !== title);
  return late.join();
}
