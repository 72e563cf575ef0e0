package io.blipmq.system.requests;

import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The kinds of API key, and the effects that docs/configuration.md and docs/redis.md grant them.
 */
enum Key {
  ADMIN(true, true, true, true),
  /** Does not log in. */
  NOBODY(false, false, false, false),
  /** May publish to and read other topics. */
  STRANGER(false, false, false, false),
  PUBLISHER(true, false, false, false),
  READER(false, true, false, false),
  WORKER(true, true, false, false),
  WATCHER(false, false, true, false),
  MANAGER(false, false, true, true),
  /** A browser token of the administrator's key, for all topics. */
  TOKEN(false, false, false, false);

  /** Every secret begins with this, so that an answer can be searched for all of them. */
  static final String SECRET_PREFIX = "api-key-of-";

  /** The token of the running broker, which only that broker can sign. */
  static final AtomicReference<String> ISSUED_TOKEN = new AtomicReference<>("");

  final boolean publish;
  final boolean subscribe;
  private final boolean watch;
  private final boolean manage;

  Key(boolean publish, boolean subscribe, boolean watch, boolean manage) {
    this.publish = publish;
    this.subscribe = subscribe;
    this.watch = watch;
    this.manage = manage;
  }

  boolean permits(Effect effect, Target target, Dialect dialect) {
    if (this == TOKEN) {
      return effect == Effect.FOLLOWS || effect == Effect.SHOWS || effect == Effect.NAMES;
    }
    return switch (effect) {
      case CREATES -> publish || subscribe || manage;
      case ADDS, RETYPES -> publish || manage;
      case FOLLOWS, CONSUMES, IDENTIFIES -> subscribe || manage;
      case DESTROYS -> manage || (publish && subscribe && target.belongsToRedis());
      case ADMINISTERS -> manage;
      case STAMPS -> manage || ((publish || subscribe) && dialect instanceof RedisDialect);
      case SHOWS -> subscribe;
      case NAMES -> publish || subscribe || watch;
      case LEAKS -> false;
    };
  }

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  String secret() {
    return this == TOKEN ? ISSUED_TOKEN.get() : SECRET_PREFIX + label();
  }

  /** Returns this key's entry in {@code BLIPMQ_AUTH_KEYS}. */
  String entry() {
    return "name=%s;key=%s".formatted(label(), secret())
        + (this == STRANGER ? ";publish=elsewhere/#;subscribe=elsewhere/#" : "")
        + (publish ? ";publish=#" : "")
        + (subscribe ? ";subscribe=#" : "")
        + (manage ? ";manage" : watch ? ";watch" : "");
  }
}
