package io.blipmq.server;

import io.blipmq.api.spi.Logger;
import java.util.ArrayDeque;
import java.util.Deque;

/** Closes the resources of a failed start in reverse order. One thread. */
final class StartupResources implements AutoCloseable {
  private static final Logger LOG = Logger.of(StartupResources.class);

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();

  void add(AutoCloseable resource) {
    resources.push(resource);
  }

  /** Marks the start as successful, so that the resources stay open. */
  void keep() {
    resources.clear();
  }

  @Override
  public void close() {
    for (AutoCloseable resource : resources) {
      try {
        resource.close();
      } catch (Exception e) {
        LOG.warn("event=close_failed resource={}", resource.getClass().getSimpleName(), e);
      }
    }
  }
}
