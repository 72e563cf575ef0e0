// A page of a queue's running, retrying and scheduled jobs.

import { path } from './client.js';
import type { Source } from './leases.js';

export interface ListOptions {
  status?: ListedJob['status'];
  /** The previous page's `next`. */
  after?: string | undefined;
  /** From 1 to 200. Default: 50. */
  limit?: number;
}

export interface ListedJob {
  id: string;
  topic: string;
  status: 'running' | 'retrying' | 'scheduled';
  attempts: number;
  /** Milliseconds since the job was created. */
  age: number;
  key: string | undefined;
  worker: string | undefined;
  due: Date | undefined;
  lastError: string | undefined;
}

export interface JobPage {
  jobs: ListedJob[];
  next: string | undefined;
  /** The retrying jobs by their last error. Only the first page has them. */
  errors: { error: string; jobs: number }[];
  /** Whether `errors` counts only a sample. */
  errorsSampled: boolean;
  /** The running jobs by worker process. Only the first page has them. */
  workers: { name: string; jobs: number }[];
}

interface JobFields extends Pick<ListedJob, 'id' | 'topic' | 'status' | 'key' | 'worker'> {
  attempts?: number;
  age_ms: number;
  due?: string;
  last_error?: string;
}

type PageFields = Pick<JobPage, 'next' | 'errors' | 'workers'> & { jobs: JobFields[]; errors_sampled: boolean };

export async function listJobs({ client, pattern, group }: Source, { status, after, limit }: ListOptions): Promise<JobPage> {
  const page = await client.request<PageFields>('GET', path(['topics', pattern, 'groups', group, 'jobs'], { status, after, limit }));
  return { jobs: page.jobs.map(readJob), next: page.next, errors: page.errors, errorsSampled: page.errors_sampled, workers: page.workers };
}

function readJob(job: JobFields): ListedJob {
  const { id, topic, status, attempts = 0, key, worker } = job;
  const due = job.due === undefined ? undefined : new Date(job.due);
  return { id, topic, status, attempts, age: job.age_ms, key, worker, due, lastError: job.last_error };
}
