// Stops the workers of a process on SIGTERM or Ctrl+C, with one listener for all of them.
//
// That listener turns off the signal's default action. So unless the program listens too, the signal
// is raised again once the workers have stopped.

import { constants } from 'node:os';

const SIGNALS = ['SIGTERM', 'SIGINT'] as const;

/** How long a program may take to close its own resources before the signal ends it. */
const LINGER_MILLIS = 3_000;

const listeners = new Set<() => void>();
let working = 0;
/** A signal that has stopped the workers, and for which the program has no listener of its own. */
let swallowed: NodeJS.Signals | undefined;

function unlisten(): void {
  for (const name of SIGNALS) process.off(name, stopAll);
}

/** Runs before the program's listeners, so it also counts those that listen only once. */
function stopAll(signal: NodeJS.Signals): void {
  swallowed = process.listenerCount(signal) === 1 ? signal : undefined;
  for (const stop of listeners) stop();
  listeners.clear();
  // Some libraries end the process at once if they find themselves to be the only listener.
  process.nextTick(() => {
    if (listeners.size > 0) return;
    if (process.pid === 1) for (const name of SIGNALS) process.prependListener(name, exitUnlessHandled);
    unlisten();
  });
}

/** Stands in for a signal's default action, which the system skips for a container's first process. */
function exitUnlessHandled(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
}

/** Calls `stop` at the first signal. Call the returned function once the worker has ended. */
export function onSignal(stop: () => void): () => void {
  for (const name of SIGNALS) process.off(name, exitUnlessHandled);
  for (const name of SIGNALS) if (!process.listeners(name).includes(stopAll)) process.prependListener(name, stopAll);
  listeners.add(stop);
  working++;
  return () => {
    listeners.delete(stop);
    if (listeners.size === 0) unlisten();
    if (--working > 0 || !swallowed) return;
    const signal = swallowed;
    swallowed = undefined;
    setTimeout(() => process.kill(process.pid, signal), LINGER_MILLIS).unref();
  };
}
