// Lists and resends the jobs that a queue has given up on.

import { type Client, isMissing, member, path } from './client.js';
import { Refused } from './errors.js';
import { checkGroup, isPattern, withPriorities } from './groups.js';
import type { Source } from './leases.js';
import { matches as matchesLevels } from './patterns.js';
import { type Fields, Message } from './payload.js';

const MAX_LISTED = 200;
const MAX_SELECTED = 10_000;
const MAX_TOPIC_BYTES = 1_024;
const RESEND_MILLIS = 600_000;
/** Where the broker keeps dead letters whose usual topic would have too long a name. */
const LONG_NAMES = '$dlq/long/';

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

interface Summaries {
  dead_letters: { topic: string; group: string; letters: string }[];
  next?: string;
}

interface Browsed {
  messages: (Fields & { job_id?: string })[];
  after: string;
}

/** A job that the queue has given up on. `new Queue(topic).job(id)` returns its handle. */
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
    const header = (name: string) => fields.headers?.[`blip-dead-${name}`];
    super({ ...fields, topic, partition: Number(header('partition') ?? 0), offset: Number(header('offset') ?? -1) });
    this.id = fields.job_id ?? this.headers['blip-job-id'] ?? `${header('partition')}:${header('offset')}`;
    this.cause = header('cause') ?? header('reason');
    this.error = header('detail');
    this.attempts = Number(header('attempts') ?? 0);
    this.time = new Date(header('time') ?? fields.created);
    this.place = `0:${fields.offset}`;
  }
}

/** A page's `next` is an offset in a dead-letter topic, and the jobs' topic. */
export async function listLetters<Data>(source: Source, { after, limit = 50 }: DeadLetterOptions): Promise<DeadLetterPage<Data>> {
  if (!(Number.isInteger(limit) && limit >= 1 && limit <= MAX_LISTED)) throw new RangeError(`limit is ${limit}; use 1 to ${MAX_LISTED}`);
  const [, start = '0', first] = /^(\d+):(.+)$/s.exec(after ?? '') ?? [];
  if (after !== undefined && !(first && matches(source.pattern, first))) throw new RangeError(`after is "${after}"; use the previous page's next`);
  const letters: DeadLetter<Data>[] = [];
  for (const [topic, name] of await topicsOf(source)) {
    if (first !== undefined && compare(source, topic, first) < 0) continue;
    for (let offset = topic === first ? start : '0'; ; ) {
      if (letters.length >= limit) return { letters, next: `${offset}:${topic}` };
      const page = await browse(source.client, name, offset, limit - letters.length);
      letters.push(...member(page, 'messages').map((fields) => new DeadLetter<Data>(fields, topic)));
      // The broker's page is also empty if it has only skipped letters that were resent.
      if (page.after === offset) break;
      offset = page.after;
    }
  }
  return { letters, next: undefined };
}

async function browse(client: Client, name: string, after: string, max: number): Promise<Browsed> {
  try {
    return await client.request<Browsed>('GET', path(['topics', name, 'messages'], { after, max }));
  } catch (error) {
    if (!isMissing(error)) throw error;
  }
  return { messages: [], after };
}

/** Orders topics by priority, and then by name. */
function compare({ priority }: Source, one: string, other: string): number {
  const rank = (topic: string) => (priority.includes(topic) ? priority.indexOf(topic) : priority.length);
  return rank(one) - rank(other) || Buffer.compare(Buffer.from(one), Buffer.from(other));
}

function matches(pattern: string, topic: string): boolean {
  return pattern.startsWith('$') === topic.startsWith('$') && matchesLevels(pattern, topic);
}

/**
 * Returns the topics in order, each with its dead-letter topic. Asking the broker needs another
 * permission, so the usual names serve where they can.
 */
async function topicsOf(source: Source): Promise<[string, string][]> {
  const { pattern, priority, group } = source;
  await checkGroup(source, withPriorities(pattern));
  let names = new Map((isPattern(pattern) ? priority : [pattern]).map((topic) => [topic, `$dlq/${topic}/${group}`]));
  const areUsual = names.size > 0 && [...names.values()].every((name) => Buffer.byteLength(name) <= MAX_TOPIC_BYTES);
  try {
    if (isPattern(pattern) || !areUsual) names = await lookUp(source);
  } catch (error) {
    if (!(error instanceof Refused && error.code === 403 && areUsual)) throw error;
  }
  return [...names].sort(([one], [other]) => compare(source, one, other));
}

/** Finds the dead-letter topics with pending letters. The broker lists them by name. */
async function lookUp({ client, pattern, group }: Source): Promise<Map<string, string>> {
  const names = new Map<string, string>();
  for (const prefix of [`$dlq/${pattern.replace(/[+#].*/s, '')}`, LONG_NAMES]) {
    for (let after = prefix; after.startsWith(prefix); ) {
      const page = await client.request<Summaries>('GET', path(['dead-letters'], { after }));
      for (const each of member(page, 'dead_letters')) {
        if (each.group === group && matches(pattern, each.topic)) names.set(each.topic, each.letters);
      }
      after = page.next ?? '';
    }
  }
  return names;
}

export async function resendLetters(source: Source, letters: Iterable<DeadLetter> | undefined): Promise<number> {
  let count = 0;
  if (letters === undefined) {
    const topics = await topicsOf(source).catch((error: unknown) => {
      if (!(error instanceof Refused && error.code === 403)) throw error;
      throw new Refused(403, `resending dead letters requires the permission to manage (${error.message})`);
    });
    for (const [topic] of topics) count += await resend(source, topic, {});
    return count;
  }
  const places = new Map<string, string[]>();
  for (const letter of letters) {
    const isOwn = letter.place && (letter.headers['blip-dead-subscription'] ?? source.group) === source.group;
    if (!isOwn || !matches(source.pattern, letter.topic)) {
      throw new RangeError('a dead letter is not from this queue and group; use those of deadLetters()');
    }
    const selected = places.get(letter.topic) ?? [];
    selected.push(letter.place);
    places.set(letter.topic, selected);
  }
  for (const [topic, selected] of places) {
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
