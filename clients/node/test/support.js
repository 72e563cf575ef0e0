// A real broker for the tests, and programs that run beside it.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

const here = (name) => join(import.meta.dirname, name);

// A warning without an event is Netty's, about an exception that nothing has handled.
const BROKER_ERROR = /^(?:\S+ (?:ERROR|WARN (?!event=))|Exception in thread |Terminating due to ).*\n?.*/gm;

/** A process whose output lines can be awaited. */
export class Program {
  seen = [];

  constructor(command, args, options) {
    this.process = spawn(command, args, options);
    this.exited = once(this.process, 'exit').then(([code]) => code);
    this.process.stderr.on('data', (text) => this.seen.push(String(text)));
    this.lines = createInterface({ input: this.process.stdout })[Symbol.asyncIterator]();
  }

  async expect(pattern) {
    for (;;) {
      const { value, done } = await this.lines.next();
      assert(!done, `no ${pattern} in:\n${this.seen.join('\n')}`);
      this.seen.push(value);
      if (pattern.test(value)) return pattern.exec(value);
    }
  }

  async kill() {
    this.process.kill('SIGKILL');
    await this.exited;
  }
}

export class Broker {
  folder = mkdtempSync(join(tmpdir(), 'blipmq-'));
  port = '0';
  log = '';

  /** Starts the broker, on its previous port if it had one. */
  async start(settings = {}) {
    const env = {
      BLIPMQ_JAVA_OPTS: '-XX:TieredStopAtLevel=1',
      ...process.env,
      BLIPMQ_PORT: this.port,
      BLIPMQ_METRICS_ENABLED: 'false',
      BLIPMQ_ALLOWED_API_KEYS: 'secret',
      ...settings,
    };
    const launcher = process.env.BLIPMQ_LAUNCHER ?? here('../../../blipmq');
    this.program = new Program('sh', ['-c', 'exec "$0" start 2>&1', launcher], { cwd: this.folder, env });
    this.program.process.stdout.on('data', (text) => (this.log += text));
    [this.address, this.port] = await this.program.expect(/127\.0\.0\.1:([1-9]\d*)/);
  }

  worker(variables) {
    const env = { ...process.env, BLIPMQ_ADDR: this.address, BLIPMQ_API_KEY: 'secret', ...variables };
    return new Program(process.execPath, [here('worker-app.js')], { env });
  }

  async close() {
    await this.program.kill();
    rmSync(this.folder, { recursive: true });
    assert.deepEqual(this.log.match(BROKER_ERROR) ?? [], [], 'the broker has logged errors');
  }
}
