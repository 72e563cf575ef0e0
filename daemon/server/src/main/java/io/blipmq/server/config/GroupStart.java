package io.blipmq.server.config;

/** Where a new group starts if its first consumer names no position. */
enum GroupStart {
  EARLIEST,
  LATEST
}
