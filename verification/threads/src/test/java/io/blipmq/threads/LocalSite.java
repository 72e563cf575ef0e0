package io.blipmq.threads;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.client.LocalClient;
import io.blipmq.core.Broker;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.embedded.EmbeddedProvider;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.Connections;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.PendingInput;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.config.Limits;
import io.blipmq.gateway.frame.FrameProtocol;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalServerChannel;
import java.net.SocketAddress;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The real engine, native protocol and client, joined by Netty's in-memory channels. */
final class LocalSite implements Site {
  private final Broker broker;
  private final BlipMQ embedded;
  private final List<Channel> accepted = new CopyOnWriteArrayList<>();
  private final Deque<Runnable> cleanups = new ArrayDeque<>();
  private @Nullable BlipMQ client;

  LocalSite(long seed) {
    // Fray replaces direct calls of the clocks, but not method references.
    var environment =
        new Environment(
            () -> System.nanoTime(),
            () -> Instant.ofEpochMilli(System.currentTimeMillis()),
            new Random(seed),
            false);
    broker =
        Broker.open(
            EmbeddedProvider.config(EmbeddedOptions.inMemory(), BrokerSettings.defaults()),
            Optional.empty(),
            environment);
    embedded = new EmbeddedBroker(broker);
    cleanups.push(embedded::close);
  }

  @Override
  public BlipMQ embedded() {
    return embedded;
  }

  @Override
  public BlipMQ remote() {
    if (client == null) {
      var near = LocalClient.connect(listen());
      cleanups.push(near::close);
      cleanups.addLast(near::stopLoop);
      client = near;
    }
    return client;
  }

  private SocketAddress listen() {
    var stats = new GatewayStats();
    Limits limits = Limits.defaults();
    var services =
        new GatewayServices(
            () -> broker,
            Authenticator.OPEN,
            limits,
            stats,
            new BufferMemory(limits.bufferBytes(), stats),
            new Connections(16, false, stats),
            "blipmq",
            new AtomicBoolean());
    var protocol = new FrameProtocol();
    protocol.open(services);
    var loop = new DefaultEventLoop(LocalClient.LoopThread.named("blipmq-loop"));
    Channel listener =
        new ServerBootstrap()
            .group(loop)
            .channel(LocalServerChannel.class)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accepted.add(channel);
                    PendingInput.install(channel);
                    services.buffers().install(channel);
                    channel.pipeline().addLast(protocol.handler(services));
                  }
                })
            .bind(new LocalAddress("broker"))
            .syncUninterruptibly()
            .channel();
    cleanups.push(() -> {
      cut();
      listener.close().syncUninterruptibly();
      loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    });
    return listener.localAddress();
  }

  @Override
  public void cut() {
    accepted.forEach(channel -> channel.close().syncUninterruptibly());
  }

  @Override
  public void close() {
    cleanups.forEach(Runnable::run);
  }
}
