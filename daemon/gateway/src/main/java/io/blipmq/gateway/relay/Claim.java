package io.blipmq.gateway.relay;

import io.blipmq.gateway.connection.auth.CertificatePath;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * A follower's description of the client that it relays. It carries the settings of the listener,
 * not its number, because nodes need not have the same listeners.
 *
 * <p>On the wire: a u16 length, then the components in their order. Texts and IP addresses have a
 * u16 length in front, a port is a u16, and a flag is a byte. The path may be absent. Further bytes
 * are ignored.
 *
 * <p>With a certified name, the protocol begins with {@code certified+}, and the name follows the
 * flags. A leader that would ignore the name knows no such protocol, and so refuses the client.
 *
 * @param node the follower's name
 * @param listener the address that the client has connected to
 * @param certificate the subject of the client's certificate; empty if it presented none
 * @param path the certificates with which the follower has admitted the client
 */
public record Claim(
    String node,
    InetSocketAddress client,
    InetSocketAddress listener,
    String certificate,
    String protocol,
    Admission admission,
    Optional<CertificatePath> path) {
  private static final int MAX_TEXT_CHARS = 4_096;
  private static final String CERTIFIED = "certified+";

  /**
   * The login settings of the follower's listener.
   *
   * @param keyRequired whether the follower's own configuration demands a login there
   * @param certifiedName the client's name, if the follower has accepted its certificate as a login
   */
  public record Admission(
      boolean anonymous,
      boolean ignoresUnknownLogins,
      boolean keyRequired,
      Optional<String> certifiedName) {}

  void encode(ByteBuf out) {
    int start = out.writerIndex();
    out.writeShort(0);
    write(out, node);
    write(out, client);
    write(out, listener);
    write(out, certificate);
    write(out, admission.certifiedName().isPresent() ? CERTIFIED + protocol : protocol);
    out.writeBoolean(admission.anonymous())
        .writeBoolean(admission.ignoresUnknownLogins())
        .writeBoolean(admission.keyRequired());
    admission.certifiedName().ifPresent(name -> write(out, name));
    path.ifPresent(one -> write(out, one.text()));
    out.setShort(start, out.writerIndex() - start - Short.BYTES);
  }

  private static void write(ByteBuf out, String text) {
    String shown = text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS));
    out.writeShort(ByteBufUtil.utf8Bytes(shown)).writeCharSequence(shown, StandardCharsets.UTF_8);
  }

  private static void write(ByteBuf out, InetSocketAddress address) {
    byte[] host = address.getAddress().getAddress();
    out.writeShort(host.length).writeBytes(host).writeShort(address.getPort());
  }

  static boolean isComplete(ByteBuf in) {
    return in.readableBytes() >= Short.BYTES
        && in.readableBytes() >= Short.BYTES + in.getUnsignedShort(in.readerIndex());
  }

  /**
   * Reads a claim that {@linkplain #isComplete is complete}.
   *
   * @throws IllegalArgumentException if the bytes are not a claim
   */
  static Claim decode(ByteBuf source) {
    ByteBuf in = source.readSlice(source.readUnsignedShort());
    try {
      String node = text(in);
      InetSocketAddress client = address(in);
      InetSocketAddress listener = address(in);
      String certificate = text(in);
      String protocol = text(in);
      boolean certified = protocol.startsWith(CERTIFIED);
      return new Claim(
          node,
          client,
          listener,
          certificate,
          certified ? protocol.substring(CERTIFIED.length()) : protocol,
          new Admission(
              in.readBoolean(),
              in.readBoolean(),
              in.readBoolean(),
              certified ? Optional.of(text(in)) : Optional.empty()),
          in.isReadable() ? Optional.of(CertificatePath.parse(text(in))) : Optional.empty());
    } catch (IndexOutOfBoundsException | UnknownHostException e) {
      throw new IllegalArgumentException("the relay's header cannot be read", e);
    }
  }

  private static String text(ByteBuf in) {
    return in.readSlice(in.readUnsignedShort()).toString(StandardCharsets.UTF_8);
  }

  private static InetSocketAddress address(ByteBuf in) throws UnknownHostException {
    byte[] host = ByteBufUtil.getBytes(in.readSlice(in.readUnsignedShort()));
    return new InetSocketAddress(InetAddress.getByAddress(host), in.readUnsignedShort());
  }
}
