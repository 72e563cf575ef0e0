package io.blipmq.api.internal;

/**
 * Marks the codec that makes typed topics pass objects instead of encoding them.
 *
 * @param <T> the type of the objects
 */
public interface ByReference<T> {
  /** Casts an object to the type that consumers expect; throws if it has a different type. */
  T cast(Object reference);
}
