#!/bin/sh
':' //; . "$(dirname "$(readlink -f "$0")")/blipmq"

// The command of the npm packages, in two languages. npm and pnpm run this file with the shell, which
// becomes the JVM in the line above. Yarn 2 and later run it with Node.js, which continues here.

const { spawn } = require('node:child_process');
const { constants } = require('node:os');
const { join } = require('node:path');
const { isatty } = require('node:tty');

const command = spawn('/bin/sh', [join(__dirname, 'blipmq'), ...process.argv.slice(2)], { stdio: 'inherit' });

for (const signal of ['SIGHUP', 'SIGQUIT', 'SIGTERM']) process.on(signal, () => command.kill(signal));
// A terminal sends Ctrl+C to both processes, and a second signal would cut the shutdown short.
process.on('SIGINT', () => {
  if (![0, 1, 2].some(isatty)) command.kill('SIGINT');
});

command.on('exit', (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : code));
