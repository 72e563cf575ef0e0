// A queue's recurring jobs.
//
// The broker has one set of names, so a schedule is stored as `queue+name`. One that is stored
// under its bare name belongs to the queue of its topic, and keeps that name and its progress.

import { type Client, isMissing, member, path } from './client.js';
import { ProxyRefused, Refused } from './errors.js';

export class Schedules {
  readonly #client: Client;
  readonly #queue: string;
  readonly #hasPriorities: boolean;
  /** The names declared with `scoped`. Deleting one without it removes only the schedule with the bare name. */
  readonly #scoped = new Set<string>();

  constructor(client: Client, queue: string, hasPriorities: boolean) {
    this.#client = client;
    this.#queue = queue;
    this.#hasPriorities = hasPriorities;
  }

  async declare(name: string, scoped: boolean, body: object): Promise<void> {
    const full = this.#full(name);
    const ownsBare = await this.#ownsBare(name);
    const staysBare = ownsBare && !scoped && (await this.#topicOf(full)) === undefined;
    await this.#client.request('PUT', path(['schedules', staysBare ? name : full]), body);
    if (ownsBare && !staysBare) await this.#request('DELETE', name);
    if (scoped) this.#scoped.add(name);
  }

  async delete(name: string, scoped: boolean): Promise<boolean> {
    const full = this.#full(name);
    const names = (await this.#ownsBare(name)) ? [name] : [];
    if ((scoped || !this.#scoped.has(name)) && (await this.#topicOf(full)) !== undefined) names.push(full);
    for (const each of names) await this.#request('DELETE', each);
    return names.length > 0;
  }

  async #ownsBare(name: string): Promise<boolean> {
    const topic = await this.#topicOf(name).catch((error: unknown) => {
      // The API key may not see another queue's schedule.
      if (error instanceof Refused && error.code === 403 && !(error instanceof ProxyRefused)) return undefined;
      throw error;
    });
    return topic === this.#queue || (this.#hasPriorities && topic?.replace(/\/[^/]*$/, '') === this.#queue);
  }

  #full(name: string): string {
    // No topic's name has a plus sign, so the first one ends the queue's name.
    return `${this.#queue}+${name}`;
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
