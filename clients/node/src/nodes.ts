// The addresses of a broker or a cluster.

/** It is global, because a process can load both the ES module and the CommonJS one. */
const TEST_ADDRESS = Symbol.for('blipmq.testAddress');
const shared = globalThis as { [TEST_ADDRESS]?: string | undefined };

/** Returns the address of the test broker that replaces the default one, if there is one. */
export function testAddress(): string | undefined {
  return shared[TEST_ADDRESS];
}

export function setTestAddress(address: string | undefined): void {
  shared[TEST_ADDRESS] = address;
}

export function parseNode(address: string, tls: boolean): URL {
  const [, scheme = '', rest = ''] = /^(?:(\w+):(?=\/\/))?(?:\/\/)?(.*)$/.exec(address.trim()) ?? [];
  const port = scheme.startsWith('http') || /:\d+(\/|$)/.test(rest) ? '' : ':7878';
  const text = `${tls || scheme.endsWith('s') ? 'https' : 'http'}://${rest.replace(/(?=\/)|$/, port)}`;
  if (!['', 'http', 'https', 'blip', 'blips'].includes(scheme) || !URL.canParse(text)) {
    throw new TypeError(`"${address}" is not a broker's address; use host:port or https://host:port`);
  }
  return new URL(text);
}

export class Nodes {
  readonly address: string | readonly string[];
  readonly all: readonly URL[];
  /** The node that requests go to. */
  current: URL;

  constructor(address: string | readonly string[], tls: boolean) {
    const addresses = typeof address === 'string' ? address.split(',') : address;
    const secure = tls || /^\s*blips:/.test(addresses[0] ?? '');
    this.address = address;
    this.all = addresses.map((each) => parseNode(each, secure));
    this.current = this.all[0] ?? parseNode('', secure);
  }

  /** Moves on to the next node, unless another request has done so already. */
  failOver(failed: URL): void {
    if (this.current === failed) this.current = this.all[(this.all.indexOf(failed) + 1) % this.all.length] ?? failed;
  }
}
