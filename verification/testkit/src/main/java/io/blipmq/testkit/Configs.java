package io.blipmq.testkit;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Map;

/** Changes the settings in a record, so that main code needs no method that only tests call. */
public final class Configs {
  private Configs() {}

  /** Returns a copy of a public record in which the named component has another value. */
  @SuppressWarnings("unchecked") // The copy has the class of the original.
  public static <R extends Record> R with(R original, String name, Object value) {
    RecordComponent[] components = original.getClass().getRecordComponents();
    if (Arrays.stream(components).noneMatch(component -> component.getName().equals(name))) {
      throw new IllegalArgumentException(original.getClass() + " has no component " + name);
    }
    Class<?>[] types = new Class<?>[components.length];
    Object[] values = new Object[components.length];
    try {
      for (int i = 0; i < components.length; i++) {
        RecordComponent component = components[i];
        types[i] = component.getType();
        values[i] =
            component.getName().equals(name) ? value : component.getAccessor().invoke(original);
      }
      return (R) original.getClass().getConstructor(types).newInstance(values);
    } catch (InvocationTargetException e) {
      throw new IllegalArgumentException(name + " cannot be " + value, e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(original.getClass() + " is not a public record", e);
    }
  }

  /** Returns a copy in which each of the named components has another value. */
  public static <R extends Record> R with(R original, Map<String, ?> values) {
    R copy = original;
    for (Map.Entry<String, ?> entry : values.entrySet()) {
      copy = with(copy, entry.getKey(), entry.getValue());
    }
    return copy;
  }
}
