export { Client, type ClientOptions } from './client.js';
export { BlipError, JobFailed, Refused, Reject, Timeout, Unavailable } from './errors.js';
export { Message, type PublishOptions } from './payload.js';
export { type EnqueueOptions, JobHandle, Queue, type QueueOptions, type Status, Topic, type TopicOptions } from './queue.js';
export { type Handler, Job, Worker, type WorkOptions } from './worker.js';
