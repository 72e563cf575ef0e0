package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.admin.Administration;
import io.blipmq.core.admin.AuditEvent;
import io.blipmq.core.admin.Caller;
import io.blipmq.wire.Operation;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A remote client as a {@code Caller}: its permissions and its audit identity. Any thread. */
public record RemoteCaller(Access access, Audit audit, @Nullable ClientConnection connection)
    implements Caller {
  /** Returns the administration for a client. Its changes wait for the journal. */
  public static Administration admin(
      GatewayServices services, Access access, ClientConnection connection) {
    return services.broker().admin(new RemoteCaller(access, services.audit(), connection));
  }

  /**
   * Returns the implementations of the operations for a client's administration.
   *
   * @param lost whether the client is gone, so that its backups may make room; any thread calls it
   */
  public static Operation.Target target(Administration admin, BooleanSupplier lost) {
    return new Operation.Target(admin, admin, admin, () -> admin.backups().forClient(lost));
  }

  /** Returns the broker as a client may use it. */
  public static BrokerAccess broker(
      GatewayServices services, Access access, ClientConnection connection) {
    return services.broker().access(new RemoteCaller(access, services.audit(), connection));
  }

  /** Returns the broker for work that outlives a connection. It must make no audited change. */
  public static BrokerAccess detached(GatewayServices services, Access access) {
    return services.broker().access(new RemoteCaller(access, services.audit(), null));
  }

  @Override
  public String name() {
    return access.principal().name();
  }

  @Override
  public void checkManage() {
    access.manage();
  }

  @Override
  public boolean isKnownAs(String login) {
    return access.principal().isKnownAs(login);
  }

  @Override
  public void checkWatch() {
    access.watch();
  }

  @Override
  public void checkSubscribe(String pattern) {
    access.subscribe(pattern);
  }

  @Override
  public void checkSubscribeFiltered(String pattern) {
    access.subscribeFiltered(pattern);
  }

  @Override
  public void checkPublish(String topic) {
    access.publish(topic);
  }

  @Override
  public void checkGroup(String name) {
    access.group(name);
  }

  @Override
  public boolean mayUseGroup(String name) {
    return access.usesGroup(name);
  }

  @Override
  public boolean mayCreateGroup(String pattern, String name) {
    return !pattern.isEmpty()
        && !isPassive()
        && access.usesGroup(name)
        && access.subscribes(pattern);
  }

  @Override
  public boolean ownsGroup(String pattern, String name) {
    return access.principal().permissions().limitsGroups() && mayCreateGroup(pattern, name);
  }

  @Override
  public boolean mayManage() {
    return access.principal().permissions().mayManage();
  }

  @Override
  public boolean mayWatch() {
    return access.principal().permissions().mayWatch();
  }

  @Override
  public boolean mayPublish(String topic) {
    return access.principal().permissions().mayPublish(topic);
  }

  @Override
  public boolean maySubscribe(String pattern) {
    return access.subscribes(pattern);
  }

  @Override
  public boolean mayRead(String topic) {
    return access.reads(topic);
  }

  @Override
  public boolean readsOwnReplies(String pattern) {
    return access.readsOwnReplies(pattern);
  }

  @Override
  public boolean isPassive() {
    return access.principal().holdsToken();
  }

  @Override
  public void evicted(BlipException reason) {
    if (connection != null) {
      connection.closeLater(Cause.QUEUE_FULL, String.valueOf(reason.getMessage()));
    }
  }

  @Override
  public boolean seesPayloads() {
    return access.principal().payloads();
  }

  @Override
  public void audit(AuditEvent event, @Nullable BlipException failure) {
    if (connection == null) {
      throw new IllegalStateException("an audited change needs a connection");
    }
    audit.record(connection, event, failure);
  }
}
