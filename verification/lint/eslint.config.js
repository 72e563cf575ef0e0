// ESLint's recommended rules. Patterns are relative to the root of the repository.
import js from '@eslint/js';
import globals from 'globals';

const pages = ['daemon/console/**'];

export default [
  js.configs.recommended,
  { rules: { eqeqeq: ['error', 'smart'], 'no-var': 'error', 'prefer-const': 'error' } },
  { files: pages, languageOptions: { globals: globals.browser } },
  // Tests and tools run in Node.js or in a browser.
  { ignores: pages, languageOptions: { globals: { ...globals.browser, ...globals.node } } },
];
