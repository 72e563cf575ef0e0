// Plain topics.

import { type Client, sharedClient } from './client.js';
import { EventReader, Gap, warningFor } from './events.js';
import { warnOfUnknown } from './options.js';
import { encode, Message, type PublishOptions } from './payload.js';
import { PUBLISH_OPTIONS, TOPIC_OPTIONS, type TopicOptions } from './queue.js';

export interface TopicPublishOptions extends PublishOptions {
  /** Also makes the message the topic's current value. Empty bytes clear that value. */
  retain?: boolean;
}

export interface FollowOptions {
  /** Ends the iteration at once, also on a quiet topic. */
  signal?: AbortSignal;
  /** Yields the topics' current values first, and again after each gap. */
  retained?: boolean;
  /** Selects messages on the broker, as in `header.kind == 'order'`. */
  filter?: string;
  /** Called and awaited before the next message if some may be missing. Default: a process warning. */
  onGap?: (gap: Gap) => unknown;
}

/** A plain topic, or a pattern to follow. Creating one performs no I/O. */
export class Topic<Data = unknown> {
  readonly name: string;
  readonly #client: Client;

  constructor(name: string, options: TopicOptions = {}) {
    warnOfUnknown('Topic', options, TOPIC_OPTIONS);
    this.name = name;
    this.#client = options.client ?? sharedClient(options);
  }

  /** Publishes bytes or a JSON value, and resolves once the broker has stored it. */
  async publish(data: Data, options: TopicPublishOptions = {}): Promise<void> {
    warnOfUnknown('publish', options, [...PUBLISH_OPTIONS, 'retain']);
    const line = encode(data, options);
    if (options.retain) line.headers['blip-retain'] = 'true';
    await this.#client.publish(this.name, line);
  }

  /**
   * Yields messages from `latest`, `earliest`, `offset:N` or `time:T` on, and acknowledges nothing.
   * It connects when the iteration begins, and resumes after a reconnect. The iterator's `return`
   * ends it at once, also on a quiet topic.
   */
  follow(from = 'latest', options: FollowOptions = {}): AsyncGenerator<Message<Data>, void> {
    warnOfUnknown('follow', options, ['signal', 'retained', 'onGap', 'filter']);
    const stop = new AbortController();
    const messages = this.#follow(from, stop, options);
    // A generator's own methods would wait for the next message.
    const [finish, fail] = [messages.return.bind(messages), messages.throw.bind(messages)];
    messages.return = (value) => (stop.abort(), finish(value));
    messages.throw = (error) => (stop.abort(), fail(error));
    return messages;
  }

  async *#follow(from: string, stop: AbortController, options: FollowOptions): AsyncGenerator<Message<Data>, void> {
    const { signal, retained, filter, onGap = warningFor(this.name) } = options;
    if (signal?.aborted) return;
    const abort = () => stop.abort();
    signal?.addEventListener('abort', abort);
    try {
      for await (const batch of this.#client.events(this.name, new EventReader({ from, retained, filter }), stop.signal)) {
        for (const event of batch) {
          if (stop.signal.aborted) return;
          if (event instanceof Gap) await onGap(event);
          else if (event !== 'synced') yield new Message<Data>(event);
        }
      }
    } finally {
      signal?.removeEventListener('abort', abort);
    }
  }
}
