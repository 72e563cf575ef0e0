// Refuses options that have no effect, or warns of them.

const MAX_WARNINGS = 100;
const warned = new Set<string>();

/** Emits a process warning, once for each text. */
export function warn(text: string): void {
  if (warned.has(text) || warned.size >= MAX_WARNINGS) return;
  warned.add(text);
  process.emitWarning(text, 'BlipWarning');
}

export function refuseUnknown(options: object, known: readonly string[]): void {
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown) throw new TypeError(`there is no option ${unknown}; use ${known.join(', ')}`);
}

/** For calls that existing programs may give unknown options. */
export function warnOfUnknown(call: string, options: object, known: readonly string[]): void {
  for (const name of Object.keys(options)) {
    if (!known.includes(name)) warn(`${call} ignores the option ${name}; use ${known.join(', ')}`);
  }
}
