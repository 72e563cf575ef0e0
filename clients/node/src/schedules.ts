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
    const before = await this.#topicOf(name).catch((error: unknown) => {
      // Only the warnings depend on this.
      if (error instanceof Refused || error instanceof WrongAnswer) return undefined;
      throw error;
    });
    await this.#client.request('PUT', path(['schedules', this.#full(name, scoped)]), body);
    const queue = `queue ${this.#queue}`;
    if (scoped && this.#topics.includes(before)) {
      warn(`${queue} also has the schedule ${name} without scoped: true, so both add jobs; call deleteSchedule('${name}')`);
    } else if (!scoped && before !== undefined && !this.#topics.includes(before)) {
      warn(`${queue} has taken over the schedule ${name}, which adds no more jobs to ${before}; pass scoped: true to give each queue its own`);
    }
  }

  async delete(name: string, scoped: boolean): Promise<boolean> {
    const full = this.#full(name, scoped);
    if (!this.#topics.includes(await this.#topicOf(full))) return false;
    await this.#request('DELETE', full);
    return true;
  }

  #full(name: string, scoped: boolean): string {
    return scoped ? `${this.#queue}/${name}` : name;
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
