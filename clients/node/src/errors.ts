/** The base of all errors that this package throws. */
export class BlipError extends Error {
  override name = this.constructor.name;
}

/** The broker refused a request. */
export class Refused extends BlipError {
  /** The broker's error code, such as 403 or 413. */
  readonly code: number;

  constructor(code: number, detail: string) {
    super(detail);
    this.code = code;
  }
}

/** A refusal that was not in the broker's format. Programs see it as a Refused. */
export class ProxyRefused extends Refused {
  override name = 'Refused';
}

/** A node has named the leader. Programs see it as a Refused. */
export class Redirected extends Refused {
  override name = 'Refused';
}

/** A successful response was not the broker's. Programs see it as a BlipError. */
export class WrongAnswer extends BlipError {
  override name = 'BlipError';
}

/** No broker answered in time. A message that was being published may have been stored. */
export class Unavailable extends BlipError {}

/** A job ended without a result. The message has the worker's error if there is one. */
export class JobFailed extends BlipError {}

/** The consumer or its broker has been closed. */
export class Closed extends BlipError {}

/** A job's end, a reply or the current values have not come within the time that the caller would wait. */
export class Timeout extends BlipError {}

/** Throw this in a handler to make the job a dead letter without further attempts. */
export class Reject extends Error {
  override name = 'Reject';
}

/** Throw this in a handler to put the job back for `delay` milliseconds, without using up a retry. */
export class RetryLater extends Error {
  override name = 'RetryLater';
  readonly delay: number;

  constructor(delay: number) {
    super(`retry after ${delay} ms`);
    if (!(delay >= 0 && delay <= 365 * 86_400_000)) throw new RangeError(`delay is ${delay}; use 0 milliseconds to 365 days`);
    this.delay = delay;
  }
}
