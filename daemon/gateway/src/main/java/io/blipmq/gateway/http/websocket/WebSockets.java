package io.blipmq.gateway.http.websocket;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Protocol;
import io.blipmq.gateway.connection.TokenExpiry;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.http.ApiKey;
import io.blipmq.gateway.http.Problem;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Upgrade;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.websocketx.Utf8FrameValidator;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketHandshakeException;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Upgrades an HTTP connection to a WebSocket. It carries the sub-protocol that the client asks for,
 * or JSON lines by default. Stateless.
 */
public final class WebSockets implements Upgrade {
  private static final List<String> PATHS = List.of("/", "/mqtt", "/ws");
  private static final String VERSION = "13";

  /** Limits the size of a frame. A client can split a larger packet or line over several frames. */
  private static final int MAX_FRAME_BYTES = 1 << 20;

  private final List<SubProtocol> known;
  private final WebSocketDecoderConfig frames =
      WebSocketDecoderConfig.newBuilder()
          .maxFramePayloadLength(MAX_FRAME_BYTES)
          .allowExtensions(false)
          .expectMaskedFrames(true)
          .closeOnProtocolViolation(true)
          .build();

  /**
   * A protocol that a WebSocket can carry.
   *
   * @param name its sub-protocol name
   * @param lines true for lines of text, false for MQTT packets
   */
  public record SubProtocol(String name, boolean lines, Protocol protocol) {}

  /** Offers these sub-protocols. With none, upgrade requests are treated as ordinary requests. */
  public WebSockets(List<SubProtocol> known) {
    this.known = List.copyOf(known);
  }

  @Override
  public boolean isWanted(HttpRequest request) {
    return !known.isEmpty()
        && request.headers().contains(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true);
  }

  @Override
  public Optional<Response> upgrade(
      ChannelHandlerContext ctx, HttpRequest request, Query query, GatewayServices services) {
    try {
      check(request, query);
      SubProtocol protocol = choose(request);
      // A protocol that cannot carry a key uses the key of the upgrade request.
      begin(
          ctx,
          request,
          protocol,
          protocol.protocol().showsKeys()
              ? services
              : services.withoutKey(shown(ctx, protocol, request, query, services)));
      return Optional.empty();
    } catch (BlipException e) {
      return Optional.of(refusal(request, Problem.of(e)));
    } catch (WebSocketHandshakeException e) {
      return Optional.of(
          Problem.of(HttpResponseStatus.BAD_REQUEST, String.valueOf(e.getMessage())).response());
    }
  }

  /** Returns the principal of the upgrade request, for a protocol that cannot carry a key. */
  private static Principal shown(
      ChannelHandlerContext ctx,
      SubProtocol protocol,
      HttpRequest request,
      Query query,
      GatewayServices services) {
    Principal principal = ApiKey.principal(request, query, services);
    ClientConnection.of(ctx.channel()).introduced(protocol.protocol().name(), principal, "");
    TokenExpiry.watch(ctx.channel(), services);
    return principal;
  }

  private static Response refusal(HttpRequest request, Problem problem) {
    if (!VERSION.equals(request.headers().get(HttpHeaderNames.SEC_WEBSOCKET_VERSION))) {
      return Problem.of(HttpResponseStatus.UPGRADE_REQUIRED, problem.detail())
          .response()
          .with(HttpHeaderNames.SEC_WEBSOCKET_VERSION, VERSION)
          .with(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET);
    }
    return problem.response();
  }

  private static void check(HttpRequest request, Query query) {
    query.allow(List.of());
    String path = request.uri().split("\\?", 2)[0];
    if (!PATHS.contains(path)) {
      throw new BlipException.InvalidRequest(
          "no WebSocket at this path; use one of " + String.join(", ", PATHS));
    }
    if (!request.method().equals(HttpMethod.GET)) {
      throw new BlipException.InvalidRequest("a WebSocket handshake must use GET");
    }
    if (!VERSION.equals(request.headers().get(HttpHeaderNames.SEC_WEBSOCKET_VERSION))) {
      throw new BlipException.InvalidRequest("this server supports WebSocket version " + VERSION);
    }
  }

  private SubProtocol choose(HttpRequest request) {
    List<String> offered =
        request.headers().getAll(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL).stream()
            .flatMap(value -> Stream.of(value.split(",")))
            .map(String::trim)
            .filter(name -> !name.isEmpty())
            .toList();
    return known.stream()
        .filter(each -> offered.isEmpty() ? each.lines() : offered.contains(each.name()))
        .findFirst()
        .orElseThrow(() ->
            new BlipException.InvalidRequest(
                "none of the requested sub-protocols is supported; use one of "
                    + String.join(", ", known.stream().map(SubProtocol::name).toList())));
  }

  private void begin(
      ChannelHandlerContext ctx,
      HttpRequest request,
      SubProtocol protocol,
      GatewayServices services) {
    var handshaker =
        new WebSocketServerHandshaker13("", protocol.name(), frames) {
          @Override
          protected WebSocketFrameDecoder newWebsocketDecoder() {
            return new FrameDecoder(decoderConfig(), services.buffers(), ctx.channel());
          }
        };
    FullHttpRequest full =
        new DefaultFullHttpRequest(
            request.protocolVersion(),
            request.method(),
            request.uri(),
            Unpooled.EMPTY_BUFFER,
            request.headers(),
            EmptyHttpHeaders.INSTANCE);
    Bridge bridge =
        protocol.lines() ? new LineBridge(services.stats()) : new PacketBridge(services.stats());
    ctx.pipeline()
        .addAfter(ctx.name(), null, protocol.protocol().handler(services))
        .addAfter(ctx.name(), null, bridge)
        .addAfter(ctx.name(), null, new Utf8FrameValidator());
    var ignored = handshaker.handshake(ctx.channel(), full);
    disableHttpEncoder(ctx.pipeline());
    ctx.pipeline().remove(ctx.handler());
  }

  /**
   * Netty removes the HTTP encoder by its name, once the socket has taken the handshake's answer.
   * Until then, the encoder would refuse the bytes of a {@link FrameWriter}.
   */
  private static void disableHttpEncoder(ChannelPipeline pipeline) {
    ChannelHandlerContext encoder = pipeline.context(HttpResponseEncoder.class);
    if (encoder != null) {
      pipeline.replace(encoder.handler(), encoder.name(), new ChannelOutboundHandlerAdapter());
    }
  }
}
