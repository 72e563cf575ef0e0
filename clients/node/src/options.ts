// Warns of options that have no effect.

const MAX_WARNINGS = 100;
const warned = new Set<string>();

/** Emits a process warning, once for each text. */
export function warn(text: string): void {
  if (warned.has(text) || warned.size >= MAX_WARNINGS) return;
  warned.add(text);
  process.emitWarning(text, 'BlipWarning');
}

export function warnOfUnknown(call: string, options: object, known: readonly string[]): void {
  for (const name of Object.keys(options)) {
    if (!known.includes(name)) warn(`${call} ignores the option ${name}; use ${known.join(', ')}`);
  }
}
