package io.blipmq.gateway.http;

import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Protocol;
import io.blipmq.gateway.connection.config.HttpConfig;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpResponseEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/** HTTP/1.1 and its upgrades. Shared by all connections; any thread. */
public final class HttpProtocol implements Protocol {
  private static final List<String> METHODS =
      List.of(
          "GET ", "POST ", "PUT ", "PATCH ", "DELETE ", "HEAD ", "OPTIONS ", "TRACE ", "CONNECT ");
  private static final int LONGEST_METHOD = "OPTIONS ".length();

  /** A list response can take ten megabytes, which count as a buffer only once it is written. */
  private static final int MAX_RESPONSES_IN_PROGRESS = 4;

  private final Semaphore responsePermits = new Semaphore(MAX_RESPONSES_IN_PROGRESS, true);
  private final HttpConfig config;
  private final Routes routes;
  private final Upgrade upgrade;
  private final Body.Budget bodies;

  public HttpProtocol(HttpConfig config, Routes routes, Upgrade upgrade) {
    this.config = config;
    this.routes = routes;
    this.upgrade = upgrade;
    this.bodies = new Body.Budget(new AtomicLong(), config.maxBufferedBytes());
  }

  @Override
  public String name() {
    return "http";
  }

  @Override
  public String alpn() {
    return "http/1.1";
  }

  /** Matches a method followed by a space. HTTP/2's {@code PRI} is not supported. */
  @Override
  public Match match(ByteBuf first) {
    int looked = Math.min(first.readableBytes(), LONGEST_METHOD);
    String beginning = first.toString(first.readerIndex(), looked, StandardCharsets.US_ASCII);
    for (String method : METHODS) {
      if (beginning.startsWith(method)) {
        return Match.YES;
      }
      if (method.startsWith(beginning)) {
        return Match.MORE;
      }
    }
    return Match.NO;
  }

  @Override
  public ChannelHandler handler(GatewayServices services) {
    HttpContext httpContext =
        new HttpContext(
            config,
            services,
            routes,
            upgrade,
            new Cors(config.allowedOrigins(), services.authenticator().certifiedName().isPresent()),
            bodies,
            responsePermits);
    return new ChannelInitializer<Channel>() {
      @Override
      protected void initChannel(Channel channel) {
        equip(channel.pipeline(), httpContext);
      }
    };
  }

  private static void equip(ChannelPipeline pipeline, HttpContext httpContext) {
    RequestDecoder decoder = new RequestDecoder();
    RequestGate requestGate = new RequestGate(httpContext.services(), decoder);
    // The encoder comes first. After an upgrade, the WebSocket decoder answers invalid frames
    // itself, and its answers must pass through the WebSocket encoder that replaces this one.
    pipeline.addLast(
        requestGate,
        new HttpResponseEncoder(),
        decoder,
        new HttpConnection(httpContext, requestGate));
  }
}
