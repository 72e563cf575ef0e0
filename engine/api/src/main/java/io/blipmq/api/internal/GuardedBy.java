package io.blipmq.api.internal;

import java.lang.annotation.ElementType;
import java.lang.annotation.Target;

/**
 * Names the lock that a field or method requires. Error Prone checks every annotation of this name,
 * so the libraries need no dependency for it.
 */
@Target({ElementType.FIELD, ElementType.METHOD})
public @interface GuardedBy {
  String value();
}
