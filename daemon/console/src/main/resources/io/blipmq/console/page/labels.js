// The broker's errors begin with the member of the request that is wrong. The forms call it by a label.

const LABELS = new Map(Object.entries({
  ack_deadline_ms: 'Ack deadline',
  age_ms: 'For at most',
  catch_up_ms: 'Catch up',
  default_ttl_ms: 'Time to live',
  delay_ms: 'Delay',
  max_bytes_per_second: 'Bytes per second',
  max_connections: 'Connections',
  max_lost_workers: 'Lost consumers',
  max_messages_per_second: 'Messages per second',
  max_retries: 'Retries',
  max_running: 'The limit of messages in flight',
  rate_limit: 'Rate limit',
  rate_period_ms: 'Rate period',
  retention_bytes: 'At most',
  retry_backoff_ms: 'Retry backoff',
  ttl_ms: 'Time to live',
}));

/**
 * Returns an error in the words of the forms. The console publishes a message as a batch of one line.
 * @param {string} error
 */
export const withLabel = error => error.replace(/^line 1: /, '').replace(/^\w+(?=: | is | must )/, member => LABELS.get(member) ?? member);
