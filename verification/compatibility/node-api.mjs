// Fails if the Node.js package has lost a public name, an option or an argument of a release.
//
//   node node-api.mjs RELEASED_SRC CURRENT_SRC

import { createRequire } from 'node:module';

const ts = createRequire(new URL('../../clients/node/', import.meta.url))('typescript');

function isPublic(node) {
  return (
    !(ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Private) &&
    !node.name?.getText().startsWith('#') &&
    !ts.getJSDocTags(node).some((tag) => tag.tagName.text === 'internal')
  );
}

function read(source) {
  const index = `${source}/index.ts`;
  const program = ts.createProgram([index], { strict: true, types: [], lib: ['lib.es2025.d.ts'] });
  const checker = program.getTypeChecker();
  const facts = new Set();
  const isOurs = (node) => node?.getSourceFile().fileName.startsWith(source) && isPublic(node);

  function describe(name, nullable, depth) {
    facts.add(name);
    if (depth === 0) return;
    const type = nullable.getNonNullableType();
    for (const part of type.isUnion() ? type.types : [type]) {
      if (part.isStringLiteral()) facts.add(`${name} can be '${part.value}'`);
      for (const member of part.getProperties().filter((each) => isOurs(each.declarations?.[0]))) {
        const path = `${name}.${checker.symbolToString(member)}`;
        if (member.flags & ts.SymbolFlags.Optional) facts.add(`${path} is optional`);
        describe(path, checker.getTypeOfSymbol(member), depth - 1);
      }
      for (const signature of [...part.getCallSignatures(), ...part.getConstructSignatures()]) {
        if (!isOurs(signature.declaration)) continue;
        for (let count = signature.minArgumentCount; count <= signature.parameters.length; count++) {
          facts.add(`${name} takes ${count} arguments`);
        }
        signature.parameters.forEach((each, at) => describe(`${name}(${at})`, checker.getTypeOfSymbol(each), depth - 1));
      }
    }
  }

  for (const alias of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(index)))) {
    const symbol = checker.getAliasedSymbol(alias);
    if (symbol.flags & ts.SymbolFlags.Type) describe(alias.name, checker.getDeclaredTypeOfSymbol(symbol), 3);
    if (symbol.flags & ts.SymbolFlags.Value) describe(`typeof ${alias.name}`, checker.getTypeOfSymbol(symbol), 3);
  }
  return facts;
}

const [released, current] = process.argv.slice(2).map(read);
for (const fact of [...released].filter((each) => !current.has(each))) {
  console.error(`lost: ${fact}`);
  process.exitCode = 1;
}
