export { Client, type ClientOptions } from './client.js';
export { BlipError, JobFailed, Refused, Reject, RetryLater, Timeout, Unavailable } from './errors.js';
export { type Cancellation, JobHandle } from './handle.js';
export { type Handler, Job, type JobOptions } from './job.js';
export { Message, type PublishOptions } from './payload.js';
export { type EnqueueOptions, type Limits, Queue, type QueueOptions, Topic, type TopicOptions } from './queue.js';
export type { Status } from './results.js';
export { startBroker, type TestBroker, type TestBrokerOptions } from './testing.js';
export { Worker, type WorkOptions } from './worker.js';
