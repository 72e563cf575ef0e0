package io.blipmq.client;

import io.blipmq.api.Admin;
import io.blipmq.api.BrokerStats;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.Schedules;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.Topics;
import io.blipmq.api.internal.BrokerThread;
import io.blipmq.api.internal.MistakeLog;
import io.blipmq.api.internal.listener.StandardBroker;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import io.netty.channel.local.LocalChannel;
import java.net.SocketAddress;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/** The real client on an in-memory channel. It stands in for {@link RemoteBroker} only. */
public final class LocalClient implements StandardBroker {
  /** The smallest allowed. */
  private static final int BUFFER_BYTES = 65_536;

  private final EventLoop loop;
  private final ClientSession session;

  private LocalClient(SocketAddress server) {
    loop = new Loop(server);
    session =
        new ClientSession(
            loop,
            ConnectOptions.to("127.0.0.1").withBufferBytes(BUFFER_BYTES),
            ClientConfig.defaults(),
            Optional.empty(),
            new Random(1),
            () -> ClientHandshake.claim("a-client-on-a-local-channel", true));
  }

  /** Connects to the address of a local server channel. */
  public static LocalClient connect(SocketAddress server) {
    var client = new LocalClient(server);
    client.session.await(client.session.start());
    return client;
  }

  @Override
  public Topic topic(String name, PublishOptions options) {
    return new RemoteTopic(session, name, options, new MistakeLog());
  }

  @Override
  public Consumer subscribe(String topicOrPattern, SubscribeOptions options) {
    return RemoteConsumer.open(topicOrPattern, options, session);
  }

  @Override
  public Topics topics() {
    return admin();
  }

  @Override
  public Admin admin() {
    return new RemoteAdmin(session);
  }

  @Override
  public Schedules schedules() {
    return new RemoteAdmin(session).schedules();
  }

  @Override
  public BrokerStats stats() {
    throw new UnsupportedOperationException("ask the embedded broker");
  }

  @Override
  public void close() {
    session.close().join();
  }

  /** Ends the event loop, which the other end of the channel needs until it has closed. */
  public void stopLoop() {
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
  }

  /** An event loop's thread, which must run no handler. */
  public static final class LoopThread extends Thread implements BrokerThread {
    private LoopThread(Runnable body, String name) {
      super(body, name);
    }

    /** Returns a factory of such threads. */
    public static ThreadFactory named(String name) {
      return body -> new LoopThread(body, name);
    }
  }

  /** Swaps each socket for a local channel before the socket connects. */
  private static final class Loop extends DefaultEventLoop {
    private final SocketAddress server;

    Loop(SocketAddress server) {
      super(LoopThread.named("blipmq-client-event-loop"));
      this.server = server;
    }

    @Override
    public ChannelFuture register(Channel socket) {
      socket.unsafe().closeForcibly();
      return super.register(
          new LocalChannel() {
            @Override
            public ChannelFuture connect(SocketAddress ignored, ChannelPromise promise) {
              return super.connect(server, promise);
            }
          });
    }
  }
}
