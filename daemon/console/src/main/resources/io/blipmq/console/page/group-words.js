// The words of a group's page: jobs and workers only in a group with the settings for jobs.
import { statusName } from './job.js';

const PLAIN = {
  item: 'message',
  consumer: 'consumer',
  running: 'messages in flight',
  status: statusName,
};

/** @typedef {typeof PLAIN} Words */

/** @type {Words} */
const JOBS = {
  item: 'job',
  consumer: 'worker',
  running: 'running jobs',
  status: status => status,
};

/** The preset for jobs is recognized by the leases that it keeps. @param {{ keep_leases?: boolean }} [group] */
export const isForJobs = group => group?.keep_leases === true;

/** @param {{ keep_leases?: boolean }} [group] */
export const wordsOf = group => (isForJobs(group) ? JOBS : PLAIN);

/** @param {string} text */
export const capitalized = text => text.charAt(0).toUpperCase() + text.slice(1);
