package io.blipmq.gateway;

import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Protocol;
import io.blipmq.gateway.frame.FrameProtocol;
import io.blipmq.gateway.http.HttpProtocol;
import io.blipmq.gateway.relay.Claim;
import io.blipmq.gateway.relay.LocalAnswers;
import io.blipmq.gateway.relay.RelayedConnection;
import io.blipmq.gateway.relay.Relays;
import io.blipmq.wire.FrameDescriptor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A protocol on one listener of a follower node: its connections are relayed to the leader, except
 * for the few that the follower answers itself. Any thread.
 *
 * @param redirecting the protocol that only redirects to the leader; see {@link Elsewhere}
 * @param ownPaths the HTTP paths that describe this node
 */
record FollowerProtocol(
    Protocol redirecting, Listener listener, Relays relays, List<String> ownPaths)
    implements Protocol {
  @Override
  public String name() {
    return redirecting.name();
  }

  @Override
  public String alpn() {
    return redirecting.alpn();
  }

  @Override
  public Match match(ByteBuf first) {
    return redirecting.match(first);
  }

  @Override
  public boolean showsKeys() {
    return redirecting.showsKeys();
  }

  @Override
  public ChannelHandler handler(GatewayServices services) {
    boolean keyRequired = services.authenticator().required();
    return new RelayedConnection(
        relays,
        services.buffers(),
        name(),
        new Claim.Admission(
            listener.anonymous(),
            listener.ignoresUnknownLogins(),
            keyRequired,
            services.authenticator().certifiedName()),
        redirecting instanceof HttpProtocol
            ? new HttpAnswers(redirecting, services, ownPaths)
            : new Redirects(redirecting, services));
  }

  /**
   * Redirects clients of native protocol version 2, which reconnect to the leader themselves. A
   * redirect leads to the main port, so a client whose certificate is its login is relayed.
   */
  private record Redirects(Protocol protocol, GatewayServices services) implements LocalAnswers {
    @Override
    public Match wanted(ByteBuf first) {
      if (!(protocol instanceof Elsewhere other && other.protocol() instanceof FrameProtocol)
          || services.authenticator().certifiedName().isPresent()) {
        return Match.NO;
      }
      int start = first.readerIndex();
      if (first.readableBytes() <= FrameDescriptor.TYPE_OFFSET) {
        return Match.MORE;
      }
      if (first.getByte(start + FrameDescriptor.TYPE_OFFSET) != FrameDescriptor.HELLO
          || first.getInt(start) != FrameDescriptor.MIN_LENGTH + Short.BYTES) {
        return Match.NO;
      }
      if (first.readableBytes() < FrameDescriptor.PAYLOAD_OFFSET + Short.BYTES) {
        return Match.MORE;
      }
      return Match.of(
          first.getShort(start + FrameDescriptor.PAYLOAD_OFFSET) == FrameDescriptor.VERSION_PUSH);
    }

    @Override
    public boolean reportsNoLeader(ByteBuf first) {
      return false;
    }

    @Override
    public ChannelHandler handler() {
      return protocol.handler(services);
    }

    @Override
    public ByteBuf adapt(ByteBuf first) {
      return first;
    }
  }

  /** Answers a connection's first request locally if possible, and then closes the connection. */
  private record HttpAnswers(Protocol protocol, GatewayServices services, List<String> ownPaths)
      implements LocalAnswers {
    private static final byte[] CLOSE = "Connection: close\r\n".getBytes(StandardCharsets.US_ASCII);

    /** Finds the API key. A misread key counts as unknown, so the leader gets the request. */
    private static final Pattern KEY =
        Pattern.compile("(?i)(?:\nauthorization:\\s*bearer +|[?&]access_token=)([^\r\n& ]*)");

    /** The request line and the headers in lower case; empty until they are complete. */
    private static String head(ByteBuf first) {
      String text = first.toString(StandardCharsets.ISO_8859_1).replace("\r", "");
      return text.substring(0, text.indexOf("\n\n") + 1).toLowerCase(Locale.ROOT);
    }

    @Override
    public Match wanted(ByteBuf first) {
      String head = head(first);
      if (head.isEmpty()) {
        return Match.MORE;
      }
      String[] line = head.split("[ ?]", 3);
      if (line.length < 3 || !line[0].equals("get") || head.contains("\nupgrade:")) {
        return Match.NO;
      }
      // Only the leader knows the console's cookies and the keys added at run time. Without keys,
      // the console accepts only local browsers, and a relayed one is not local, so redirect it.
      boolean console = line[1].equals("/") || line[1].startsWith("/console");
      return Match.of(
          (ownPaths.contains(line[1]) && !head.contains("\ncookie:") && !hasUnknownKey(first))
              || (console
                  && !services.authenticator().required()
                  && services.authenticator().certifiedName().isEmpty()));
    }

    private boolean hasUnknownKey(ByteBuf first) {
      Matcher key = KEY.matcher(first.toString(StandardCharsets.UTF_8));
      return key.find()
          && !services.isJwt(key.group(1))
          && services.authenticator().authenticate(key.group(1)).isEmpty();
    }

    /** False for an event stream: a browser never reconnects one after a status such as 503. */
    @Override
    public boolean reportsNoLeader(ByteBuf first) {
      return !head(first).contains("text/event-stream");
    }

    @Override
    public ChannelHandler handler() {
      return protocol.handler(services);
    }

    /** Adds a header that closes the connection, because its next request may be for the leader. */
    @Override
    public ByteBuf adapt(ByteBuf first) {
      int line = first.bytesBefore((byte) '\n') + 1;
      return line == 0
          ? first
          : Unpooled.wrappedBuffer(
              first.readRetainedSlice(line), Unpooled.wrappedBuffer(CLOSE), first);
    }
  }
}
