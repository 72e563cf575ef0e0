package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The callers in the broker's own process, which may do everything. */
public enum LocalCaller implements Caller {
  /** The broker itself, whose changes are not audited. */
  BROKER,

  /** The program that embeds the broker. Its changes are logged. */
  PROGRAM;

  private static final Logger LOG = Logger.of(LocalCaller.class);

  @Override
  public void checkManage() {}

  @Override
  public void checkWatch() {}

  @Override
  public void checkSubscribe(String pattern) {}

  @Override
  public void checkPublish(String topic) {}

  @Override
  public boolean mayManage() {
    return true;
  }

  @Override
  public boolean mayWatch() {
    return true;
  }

  @Override
  public boolean mayRead(String topic) {
    return true;
  }

  @Override
  public boolean seesPayloads() {
    return true;
  }

  @Override
  public void audit(AuditEvent event, @Nullable BlipException failure) {
    if (this == PROGRAM) {
      Map<String, Object> pairs = new LinkedHashMap<>();
      pairs.put("principal", "embedded");
      pairs.putAll(event.logFields());
      pairs.put("outcome", failure == null ? "done" : "failed");
      LOG.infoPairs("event=audit", pairs);
    }
  }
}
