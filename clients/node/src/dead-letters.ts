// Lists and resends the jobs that a queue has given up on.

import { type Client, isMissing, member, path } from './client.js';
import type { Source } from './leases.js';
import { type Fields, Message } from './payload.js';

const MAX_LISTED = 200;
const MAX_SELECTED = 10_000;
const MAX_TOPIC_BYTES = 1_024;
const RESEND_MILLIS = 600_000;

export interface DeadLetterOptions {
  /** The previous page's `next`. */
  after?: string | undefined;
  /** From 1 to 200. Default: 50. */
  limit?: number;
}

export interface DeadLetterPage<Data = unknown> {
  letters: DeadLetter<Data>[];
  /** Only the last page has none. */
  next: string | undefined;
}

interface Browsed {
  messages: (Fields & { job_id?: string })[];
  after: string;
}

/** A job that the queue has given up on. `queue.job(id)` returns its handle. */
export class DeadLetter<Data = unknown> extends Message<Data> {
  readonly id: string;
  /** How the last attempt ended: `failed`, `deadline`, `rejected` or `worker-lost`. */
  readonly cause: string | undefined;
  readonly error: string | undefined;
  readonly attempts: number;
  readonly time: Date;
  /**
   * Its partition and offset in the dead-letter topic.
   *
   * @internal
   */
  readonly place: string;

  /** @internal */
  constructor(fields: Browsed['messages'][number], topic: string) {
    super({ ...fields, topic });
    const header = (name: string) => this.headers[`blip-dead-${name}`];
    this.id = fields.job_id ?? this.headers['blip-job-id'] ?? `${header('partition')}:${header('offset')}`;
    this.cause = header('cause') ?? header('reason');
    this.error = header('detail');
    this.attempts = Number(header('attempts') ?? 0);
    this.time = new Date(header('time') ?? fields.created ?? 0);
    this.place = `0:${fields.offset}`;
  }
}

function topicsOf({ pattern, priority }: Source): readonly string[] {
  return priority.length > 0 ? priority : [pattern];
}

/** A page's `next` is the index of a topic, and an offset in its dead-letter topic. */
export async function listLetters<Data>(source: Source, { after = '0:0', limit = 50 }: DeadLetterOptions): Promise<DeadLetterPage<Data>> {
  if (!(Number.isInteger(limit) && limit >= 1 && limit <= MAX_LISTED)) throw new RangeError(`limit is ${limit}; use 1 to ${MAX_LISTED}`);
  const [, first, start] = /^(\d+):(\d+)$/.exec(after) ?? [];
  if (start === undefined) throw new RangeError(`after is "${after}"; use the previous page's next`);
  const letters: DeadLetter<Data>[] = [];
  let [index, offset] = [Number(first), start];
  for (;;) {
    const topic = topicsOf(source)[index];
    if (topic === undefined) return { letters, next: undefined };
    if (letters.length >= limit) return { letters, next: `${index}:${offset}` };
    const page = await browse(source, topic, offset, limit - letters.length);
    letters.push(...member(page, 'messages').map((fields) => new DeadLetter<Data>(fields, topic)));
    // The broker's page is also empty if it has only skipped letters that were resent.
    [index, offset] = page.after === offset ? [index + 1, '0'] : [index, page.after];
  }
}

async function browse({ client, group }: Source, topic: string, after: string, max: number): Promise<Browsed> {
  const name = await lettersTopic(client, topic, group);
  try {
    if (name !== undefined) return await client.request<Browsed>('GET', path(['topics', name, 'messages'], { after, max }));
  } catch (error) {
    if (!isMissing(error)) throw error;
  }
  return { messages: [], after };
}

/** Looks the name up only if the usual one is too long, because that needs another permission. */
async function lettersTopic(client: Client, topic: string, group: string): Promise<string | undefined> {
  const usual = `$dlq/${topic}/${group}`;
  if (Buffer.byteLength(usual) <= MAX_TOPIC_BYTES) return usual;
  type Summaries = { dead_letters: { topic: string; group: string; letters: string }[]; next?: string };
  let after: string | undefined = '$dlq/long/';
  while (after) {
    const page: Summaries = await client.request('GET', path(['dead-letters'], { after }));
    const found = member(page, 'dead_letters').find((each) => each.topic === topic && each.group === group);
    if (found) return found.letters;
    after = page.next;
  }
  return undefined;
}

export async function resendLetters(source: Source, letters: Iterable<DeadLetter> | undefined): Promise<number> {
  const places = new Map(topicsOf(source).map((topic): [string, string[]] => [topic, []]));
  for (const letter of letters ?? []) {
    const isOwn = letter.place && (letter.headers['blip-dead-subscription'] ?? source.group) === source.group;
    if (!isOwn || !places.get(letter.topic)?.push(letter.place)) {
      throw new RangeError('a dead letter is not from this queue and group; use those of deadLetters()');
    }
  }
  let count = 0;
  for (const [topic, selected] of places) {
    if (letters === undefined) count += await resend(source, topic, {});
    while (selected.length > 0) count += await resend(source, topic, { letters: selected.splice(0, MAX_SELECTED) });
  }
  return count;
}

/** Only the dry run is repeated. A repeated resend would miscount, and take jobs that have died again. */
async function resend({ client, group }: Source, topic: string, selection: object): Promise<number> {
  const target = path(['topics', topic, 'groups', group, 'dead-letters', 'resend']);
  try {
    if (member(await client.request<{ count: number }>('POST', `${target}?dry_run=true`, selection), 'count') === 0) return 0;
  } catch (error) {
    if (isMissing(error)) return 0;
    throw error;
  }
  return member(await client.attempt<{ count: number }>('POST', target, selection, { silence: RESEND_MILLIS }), 'count');
}
