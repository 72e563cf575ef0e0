package io.blipmq.server.config;

/** How log lines are written. */
public enum LogFormat {
  /** Time, level, and {@code event=name key=value …}, or a sentence. */
  TEXT,
  /** One JSON object on each line. */
  JSON
}
