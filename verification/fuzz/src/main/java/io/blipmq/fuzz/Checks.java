package io.blipmq.fuzz;

import com.sun.management.ThreadMXBean;
import io.blipmq.api.Message;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The assertions that the targets share. They are cheap enough to run on every input. */
final class Checks {
  private static final long FIXED_BYTES = 128 << 10;
  private static final long BYTES_PER_INPUT_BYTE = 300;
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private static final ClassValue<List<Field>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          List<Field> fields =
              Arrays.stream(type.getDeclaredFields())
                  .filter(field -> !Modifier.isStatic(field.getModifiers()))
                  .toList();
          fields.forEach(field -> field.setAccessible(true));
          return fields;
        }
      };

  private Checks() {}

  static void that(boolean holds, String property) {
    if (!holds) {
      throw new AssertionError("violated: " + property);
    }
  }

  /** Fails unless both values have the same contents, even if their types have no equals. */
  static void same(@Nullable Object actual, @Nullable Object expected, String property) {
    Object got = contents(actual);
    Object wanted = contents(expected);
    if (!Objects.equals(got, wanted)) {
      throw new AssertionError(
          "violated: " + property + "\n  expected " + wanted + "\n  but got  " + got);
    }
  }

  /**
   * Returns a parser's result. Fails if the parser allocates out of proportion to its input, as one
   * does that trusts a length field. The parser may run twice, because its first run loads classes.
   */
  static <T> T bounded(byte[] input, Supplier<T> parser) {
    long limit = FIXED_BYTES + BYTES_PER_INPUT_BYTE * input.length;
    long allocated = 0;
    for (int run = 0; run < 2; run++) {
      long before = THREADS.getCurrentThreadAllocatedBytes();
      T result = parser.get();
      allocated = THREADS.getCurrentThreadAllocatedBytes() - before;
      if (allocated <= limit) {
        return result;
      }
    }
    throw new AssertionError(input.length + " bytes of input allocated " + allocated + " bytes");
  }

  private static @Nullable Object contents(@Nullable Object value) {
    return switch (value) {
      case null -> null;
      case byte[] bytes -> HexFormat.of().formatHex(bytes);
      case int[] numbers -> Arrays.toString(numbers);
      case Object[] values -> contents(Arrays.asList(values));
      case List<?> values -> values.stream().map(Checks::contents).toList();
      case Optional<?> optional -> optional.map(Checks::contents);
      case Enum<?> constant -> constant;
      case Message message ->
          contents(
              List.of(
                  message.payload(),
                  message.key(),
                  message.headers(),
                  message.qos(),
                  message.ttlMillis(),
                  message.delayMillis(),
                  message.createdMillis()));
      default -> value.getClass().getName().startsWith("io.blipmq.") ? fields(value) : value;
    };
  }

  private static List<@Nullable Object> fields(Object value) {
    List<@Nullable Object> contents = new ArrayList<>();
    contents.add(value.getClass());
    try {
      for (Field field : FIELDS.get(value.getClass())) {
        contents.add(contents(field.get(value)));
      }
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
    return contents;
  }
}
