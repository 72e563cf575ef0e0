package io.blipmq.gateway.connection;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ManualIoEventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;

/** A listener and its clients, on an event loop whose turns and clock the test drives. */
abstract class FairIoFixture {
  static final int CROWD = 20;

  final MockTicker clock = Ticker.newMockTicker();
  final List<Client> clients = new ArrayList<>();
  final List<Channel> accepted = new ArrayList<>();
  final List<Channel> served = new ArrayList<>();
  ManualIoEventLoop loop;
  InetSocketAddress address;
  int steps;
  FairIoHandler handler;

  record Client(Socket socket, Channel channel) {
    void send() throws IOException {
      socket.getOutputStream().write(1);
    }
  }

  static Stream<String> transports() {
    return Epoll.isAvailable() ? Stream.of("epoll", "jdk") : Stream.of("jdk");
  }

  void listen(String transport) {
    boolean epoll = transport.equals("epoll");
    IoHandlerFactory handlers = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    loop =
        new ManualIoEventLoop(
            null,
            Thread.currentThread(),
            own -> handler = new FairIoHandler(handlers.newHandler(own), clock),
            clock);
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channel(epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accepted.add(channel);
                    channel.pipeline().addLast(new SlowReader());
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), 0);
    turnUntil(bound::isDone);
    address = (InetSocketAddress) bound.channel().localAddress();
  }

  private final class SlowReader extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object bytes) {
      ((ByteBuf) bytes).release();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
      served.add(ctx.channel());
      clock.advance(2 * LoopScheduler.SLICE_NANOS, NANOSECONDS);
    }
  }

  @AfterEach
  void close() throws IOException {
    for (Client client : clients) {
      client.socket().close();
    }
    var _ = loop.shutdownGracefully(0, 0, NANOSECONDS);
    turnUntil(loop::isTerminated);
  }

  void turnUntil(BooleanSupplier done) {
    while (!done.getAsBoolean()) {
      assertThat(Thread.currentThread().isInterrupted()).as("timed out").isFalse();
      loop.runNow();
    }
  }

  /** Runs one turn, and returns the connections that it served. */
  List<Channel> turn() {
    served.clear();
    loop.runNow();
    return List.copyOf(served);
  }

  List<Channel> turns(int count) {
    return Stream.generate(this::turn).limit(count).flatMap(List::stream).toList();
  }

  Client connect() throws IOException {
    int before = accepted.size();
    var socket = new Socket(address.getAddress(), address.getPort());
    socket.setTcpNoDelay(true);
    turnUntil(() -> accepted.size() > before);
    clients.add(new Client(socket, accepted.getLast()));
    return clients.getLast();
  }

  List<Client> crowd() throws IOException {
    List<Client> crowd = new ArrayList<>();
    while (crowd.size() < CROWD) {
      crowd.add(connect());
    }
    return crowd;
  }

  /** Returns clients whose first input has been served. */
  List<Client> begunCrowd() throws IOException {
    List<Client> crowd = crowd();
    send(crowd);
    assertThat(turns(CROWD)).hasSize(CROWD);
    return crowd;
  }

  Client busyClient() throws IOException {
    Client client = connect();
    for (int i = 0; i < LoopScheduler.NEW_EVENTS; i++) {
      served.clear();
      client.send();
      turnUntil(() -> !served.isEmpty());
    }
    return client;
  }

  static void send(List<Client> all) throws IOException {
    for (Client client : all) {
      client.send();
    }
  }

  static List<Channel> channels(List<Client> all) {
    return all.stream().map(Client::channel).toList();
  }
}
