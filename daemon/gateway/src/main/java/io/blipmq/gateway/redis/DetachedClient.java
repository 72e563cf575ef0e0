package io.blipmq.gateway.redis;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.keyspace.Postponed;
import io.blipmq.core.keyspace.WrongType;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.RemoteCaller;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/** Runs a push whose connection is gone. It may only publish. For a thread that may wait. */
final class DetachedClient implements Client {
  private static final Principal PUBLISHER =
      new Principal("Redis transaction", Permissions.of(List.of("#"), List.of(), false));

  private final GatewayServices services;
  private final int database;
  private final Semaphore progress = new Semaphore(0);

  DetachedClient(GatewayServices services, int database) {
    this.services = services;
    this.database = database;
  }

  /** Runs a command and waits for its reply. */
  Reply run(Command command, Arguments args) {
    try {
      Reply reply = command.handler().run(this, args);
      Reply outcome = PendingReply.outcome(reply);
      while (outcome == null) {
        progress.acquireUninterruptibly();
        outcome = PendingReply.outcome(reply);
      }
      return outcome;
    } catch (Postponed postponed) {
      BlipException failure = postponed.until().join().orElse(null);
      return failure == null ? run(command, args) : RedisError.of(failure);
    } catch (RedisError | BlipException | WrongType e) {
      return RedisError.of(e);
    }
  }

  @Override
  public Key key(byte[] name) {
    return Key.of(database, name);
  }

  @Override
  public Access access() {
    return services.access(PUBLISHER);
  }

  @Override
  public Caller caller() {
    throw new BlipException.NotPermitted("a push that is redone may only publish");
  }

  @Override
  public BrokerTopic topicToPublish(String topic) {
    return RemoteCaller.detached(services, access()).topicToPublish(topic);
  }

  @Override
  public Reply append(BrokerTopic topic, List<Message> messages, Appended appended) {
    PendingReply reply = pending();
    topic.publish(
        new Publication(
            messages, Durability.MEMORY, Publication.DEADLINE_NANOS, 0, 0, AppendReply.ROUTING),
        new AppendReply(appended, reply, done -> done.read()));
    return reply;
  }

  @Override
  public PendingReply pending() {
    return new PendingReply(progress::release);
  }

  @Override
  public Reply block(Wait wait, long timeoutMillis) {
    throw new IllegalStateException("a push does not block");
  }

  @Override
  public void afterWritten(Written listener) {
    listener.done(true);
  }

  @Override
  public Executor loop() {
    return Runnable::run;
  }
}
