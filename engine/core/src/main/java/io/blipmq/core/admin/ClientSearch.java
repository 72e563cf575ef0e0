package io.blipmq.core.admin;

import java.util.Locale;

/** Selects clients by any part of their client ID or principal, ignoring case. Immutable. */
public record ClientSearch(String text) {
  public boolean matches(String client, String principal) {
    String part = text.toLowerCase(Locale.ROOT);
    return part.isEmpty()
        || client.toLowerCase(Locale.ROOT).contains(part)
        || principal.toLowerCase(Locale.ROOT).contains(part);
  }
}
