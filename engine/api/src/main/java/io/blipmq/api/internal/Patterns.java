package io.blipmq.api.internal;

/** Compares valid topic patterns. Stateless. */
public final class Patterns {
  private Patterns() {}

  /** Returns whether some topic matches both patterns. */
  public static boolean overlap(String one, String other) {
    if (one.startsWith("$") != other.startsWith("$")) {
      return false;
    }
    String[] a = one.split("/", -1);
    String[] b = other.split("/", -1);
    for (int i = 0; i < Math.max(a.length, b.length); i++) {
      if ((i < a.length && a[i].equals("#")) || (i < b.length && b[i].equals("#"))) {
        return true;
      }
      if (i == a.length || i == b.length) {
        return false;
      }
      if (!a[i].equals("+") && !b[i].equals("+") && !a[i].equals(b[i])) {
        return false;
      }
    }
    return true;
  }
}
