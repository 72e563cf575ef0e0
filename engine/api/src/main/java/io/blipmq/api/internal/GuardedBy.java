package io.blipmq.api.internal;

import java.lang.annotation.ElementType;
import java.lang.annotation.Target;

/**
 * Names the lock that a field or method requires. The script {@code error-prone.sh} checks it by
 * substituting Error Prone's annotation, so the libraries need no dependency for it.
 */
@Target({ElementType.FIELD, ElementType.METHOD})
public @interface GuardedBy {
  String value();
}
