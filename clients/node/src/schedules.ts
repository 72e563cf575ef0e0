// A queue's recurring jobs. A schedule's name is unique within the broker, so queues can collide.

import { type Client, isMissing, member, path } from './client.js';
import { Refused, WrongAnswer } from './errors.js';
import { warn } from './options.js';

export class Schedules {
  readonly #client: Client;
  readonly #queue: string;
  readonly #topics: readonly (string | undefined)[];

  constructor(client: Client, queue: string, priority: readonly string[]) {
    this.#client = client;
    this.#queue = queue;
    this.#topics = [queue, ...priority];
  }

  async declare(name: string, scoped: boolean, body: object): Promise<void> {
    const full = this.#full(name, scoped);
    // Only the warnings depend on this.
    const find = (each: string) =>
      this.#topicOf(each).catch((error: unknown) => {
        if (error instanceof Refused || error instanceof WrongAnswer) return undefined;
        throw error;
      });
    const before = await find(full);
    const unscoped = scoped ? await find(name) : undefined;
    await this.#client.request('PUT', path(['schedules', full]), body);
    const queue = `queue ${this.#queue}`;
    if (this.#topics.includes(unscoped)) {
      warn(`${queue} also has the schedule ${name} without scoped: true, so both add jobs; call deleteSchedule('${name}')`);
    }
    if (before !== undefined && !this.#topics.includes(before) && !(scoped && this.#isOwn(before))) {
      const remedy = scoped ? 'give one of them another name' : 'pass scoped: true to give each queue its own';
      warn(`${queue} has taken over the schedule ${full}, which adds no more jobs to ${before}; ${remedy}`);
    }
  }

  async delete(name: string, scoped: boolean): Promise<boolean> {
    const full = this.#full(name, scoped);
    if (!this.#topics.includes(await this.#topicOf(full))) return false;
    await this.#request('DELETE', full);
    return true;
  }

  /** Whether the topic can be that of a priority which the queue had earlier. */
  #isOwn(topic: string): boolean {
    return topic.replace(/\/[^/]*$/, '') === this.#queue;
  }

  #full(name: string, scoped: boolean): string {
    // No topic's name has a plus sign, so the first one ends the queue's name.
    return scoped ? `${this.#queue}+${name}` : name;
  }

  async #topicOf(name: string): Promise<string | undefined> {
    const found = await this.#request('GET', name);
    return found && member(found, 'topic');
  }

  async #request(method: string, name: string): Promise<{ topic: string } | undefined> {
    try {
      return await this.#client.request(method, path(['schedules', name]));
    } catch (error) {
      if (isMissing(error)) return undefined;
      throw error;
    }
  }
}
