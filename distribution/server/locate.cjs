// Prints the launcher of the optional dependency that fits this machine.

const { realpathSync } = require('node:fs');
const { optionalDependencies } = require('../package.json');

/** @param {string} name */
function launcherOf(name) {
  if (!(name in optionalDependencies)) return undefined;
  try {
    return realpathSync(require.resolve(`${name}/bin/blipmq`));
  } catch {
    return undefined;
  }
}

// Some installers ignore a package's C library, and the packed Java needs glibc.
process.report.excludeNetwork = true;
const hasGlibc = 'glibcVersionRuntime' in process.report.getReport().header;
const launcher = (hasGlibc && launcherOf(`blipmq-server-linux-${process.arch}`)) || launcherOf('blipmq-server-portable');

if (launcher) {
  console.log(launcher);
} else {
  console.error('blipmq: the package for this system is missing; install blipmq-server with its optional dependencies');
  process.exitCode = 70;
}
