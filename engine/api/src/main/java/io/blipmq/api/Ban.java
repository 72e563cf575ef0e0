package io.blipmq.api;

import java.time.Instant;
import java.util.Optional;

/**
 * A login that the broker refuses. See {@link Bans}.
 *
 * @param login a name from the list of connections: {@code user:NAME}, {@code cert:NAME}, {@code
 *     jwt:ISSUER#SUBJECT} or the name of an API key. {@code claim:NAME=VALUE} stands for every JWT
 *     whose claim has that value, or is a list that has it.
 * @param since when the ban was added
 * @param until when it ends; empty if it lasts until it is removed
 * @param reason a note for operators, which clients do not see; may be empty
 */
public record Ban(String login, Instant since, Optional<Instant> until, String reason) {
  /** The prefix of a login that stands for a claim's value. */
  public static final String CLAIM_PREFIX = "claim:";

  /** Returns whether the ban holds at a time. */
  public boolean holdsAt(Instant time) {
    return until.map(time::isBefore).orElse(true);
  }
}
