// The recommended rules for TypeScript. The tests are checked with the repository's other JavaScript.
import typescript from 'typescript-eslint';

export default [
  ...typescript.configs.recommendedTypeChecked,
  { languageOptions: { parserOptions: { projectService: true } } },
];
