// Compiles src/keeper-thread.ts into the string in src/keeper-source.ts. Run it with `npm run keeper`.

import { readFileSync, writeFileSync } from 'node:fs';
import ts from 'typescript';

/** Returns the program of the keeper's thread. */
export function compileKeeper() {
  const source = readFileSync(new URL('../src/keeper-thread.ts', import.meta.url), 'utf8');
  const compilerOptions = { target: 'es2025', module: 'es2022', removeComments: true, newLine: 'lf' };
  const { outputText } = ts.transpileModule(source, { compilerOptions });
  return `${outputText.replace(/^export /m, '').replace(/^ +/gm, '')}keepLeases(require);`;
}

if (import.meta.main) {
  const text = `// Generated from keeper-thread.ts by \`npm run keeper\`.

/** The keeper's program is a string, so that a bundler neither rewrites it nor needs a second file. */
export const KEEPER_SOURCE: string = ${JSON.stringify(compileKeeper())};
`;
  writeFileSync(new URL('../src/keeper-source.ts', import.meta.url), text);
}
