// Stops the workers of a process on SIGTERM or Ctrl+C, with one listener for all of them.

import { constants } from 'node:os';
import { warn } from './options.js';

const SIGNALS = ['SIGTERM', 'SIGINT'] as const;

/** How long a program may take to close its own resources before it is warned. */
const LINGER_MILLIS = 3_000;

const listeners = new Set<() => void>();
let working = 0;
/** A signal that has stopped the workers, and for which the program has no listener of its own. */
let swallowed: string | undefined;

function unlisten(): void {
  for (const name of SIGNALS) process.off(name, stopAll);
}

function stopAll(signal: NodeJS.Signals): void {
  unlisten();
  swallowed = process.listenerCount(signal) === 0 ? signal : undefined;
  for (const stop of listeners) stop();
  listeners.clear();
  if (process.pid === 1) for (const name of SIGNALS) process.prependListener(name, exitUnlessHandled);
}

/** Stands in for a signal's default action, which the system skips for a container's first process. */
function exitUnlessHandled(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
}

/** Calls `stop` at the first signal. Call the returned function once the worker has ended. */
export function onSignal(stop: () => void): () => void {
  for (const name of SIGNALS) process.off(name, exitUnlessHandled);
  for (const name of SIGNALS) if (!process.listeners(name).includes(stopAll)) process.on(name, stopAll);
  listeners.add(stop);
  working++;
  return () => {
    listeners.delete(stop);
    if (listeners.size === 0) unlisten();
    if (--working > 0 || !swallowed) return;
    const text =
      `${swallowed} has stopped the workers, but something else keeps the process running; close it with` +
      ' worker.closed.then(() => server.close()), or pass signals: false and call worker.close() yourself';
    swallowed = undefined;
    setTimeout(() => warn(text), LINGER_MILLIS).unref();
  };
}
