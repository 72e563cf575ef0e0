package io.blipmq.api.codec;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;

/**
 * Captures a generic type, which a class literal cannot express: {@code new
 * GenericType<List<Order>>() {}}. This is a super type token, as described by Neal Gafter.
 */
public abstract class GenericType<T> {
  private final Type type;

  /**
   * Captures the type argument of an anonymous subclass.
   *
   * @throws IllegalArgumentException if the type argument is missing or is a type variable
   */
  protected GenericType() {
    if (!(getClass().getGenericSuperclass() instanceof ParameterizedType own)
        || own.getRawType() != GenericType.class
        || own.getActualTypeArguments()[0] instanceof TypeVariable<?>) {
      throw new IllegalArgumentException(
          "subclass GenericType directly, with a concrete type: new GenericType<List<Order>>() {}");
    }
    type = own.getActualTypeArguments()[0];
  }

  /** Returns the captured type. */
  public final Type type() {
    return type;
  }

  @Override
  public String toString() {
    return type.getTypeName();
  }
}
