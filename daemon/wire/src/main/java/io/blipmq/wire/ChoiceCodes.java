package io.blipmq.wire;

import io.blipmq.api.Durability;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.WhenFull;
import java.util.Arrays;
import java.util.Optional;

/** Maps the API's enums to their numeric codes in frames, and back. Stateless. */
final class ChoiceCodes {
  private ChoiceCodes() {}

  static int of(Durability durability) {
    return switch (durability) {
      case MEMORY -> 1;
      case LOG -> 2;
      case SYNCED -> 3;
      case REPLICATED -> 4;
    };
  }

  /** Returns the durability for a code; 0 is the level that every fsync policy provides. */
  static Durability durability(int code) {
    return switch (code) {
      case 0, 1 -> Durability.MEMORY;
      case 2 -> Durability.LOG;
      case 3 -> Durability.SYNCED;
      case 4 -> Durability.REPLICATED;
      default -> throw MalformedFrameException.payload("durability " + code + "; use 0 to 4");
    };
  }

  static int of(WhenFull choice) {
    return switch (choice) {
      case EVICT_OLDEST -> 0;
      case BLOCK -> 1;
      case FAIL -> 2;
    };
  }

  /** Returns empty if this version does not know the code. */
  static Optional<WhenFull> whenFull(long code) {
    return Arrays.stream(WhenFull.values()).filter(choice -> of(choice) == code).findFirst();
  }

  static int of(OverflowPolicy policy) {
    return switch (policy) {
      case DROP_OLDEST -> 1;
      case DROP_NEW -> 2;
      case BLOCK -> 3;
      case FAIL -> 4;
    };
  }

  /** Returns empty for 0, which means unset, and for a code that this version does not know. */
  static Optional<OverflowPolicy> overflow(long code) {
    return Arrays.stream(OverflowPolicy.values()).filter(each -> of(each) == code).findFirst();
  }
}
