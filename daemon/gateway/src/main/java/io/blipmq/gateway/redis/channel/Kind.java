package io.blipmq.gateway.redis.channel;

/** The three kinds of subscription. Shard channels have a namespace of their own. */
public enum Kind {
  CHANNEL(""),
  PATTERN("p"),
  SHARD("s");

  private final String prefix;

  Kind(String prefix) {
    this.prefix = prefix;
  }

  /** The name of a command or push for this kind: {@code subscribe} becomes {@code psubscribe}. */
  public String word(String plain) {
    return prefix + plain;
  }
}
