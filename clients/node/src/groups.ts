// Notices a call that names a queue other than the way its workers do, and so would miss their group.

import { member, path } from './client.js';
import { Refused, WrongAnswer } from './errors.js';
import type { Source } from './leases.js';
import { warn } from './options.js';

export function isPattern(name: string): boolean {
  return /[+#]/.test(name);
}

/** Returns the pattern that the queue has if its workers give it priorities. */
export function withPriorities(name: string): string[] {
  return isPattern(name) ? [] : [`${name}/+`];
}

/** Also returns the pattern of the queue that has this name as a priority's topic. */
export function relatedPatterns(name: string): string[] {
  const siblings = name.replace(/\/[^/]*$/, '/+');
  return [...withPriorities(name), ...(siblings === name ? [] : [siblings])];
}

/** Throws if one of the patterns has the group. Only warns if the queue has it too. */
export async function checkGroup(source: Source, patterns: readonly string[]): Promise<void> {
  for (const pattern of patterns) {
    if (!(await hasGroup({ ...source, pattern }))) continue;
    const text = `the group ${source.group} reads ${pattern}, which new Queue('${source.pattern}') does not manage; use new Queue('${pattern}')`;
    if (!(await hasGroup(source))) throw new RangeError(text);
    warn(text);
  }
}

/** Also returns false if the API key may not see the group. */
async function hasGroup({ client, pattern, group }: Source): Promise<boolean> {
  try {
    member(await client.request<{ group: string }>('GET', path(['topics', pattern, 'groups', group])), 'group');
    return true;
  } catch (error) {
    if (error instanceof Refused || error instanceof WrongAnswer) return false;
    throw error;
  }
}
