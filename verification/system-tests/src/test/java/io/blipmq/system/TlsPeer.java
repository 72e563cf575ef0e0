package io.blipmq.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.SocketTimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/** A TLS connection that speaks lines of text, or a little MQTT 5. One thread. */
record TlsPeer(SSLSocket socket) implements AutoCloseable {
  static TlsPeer to(int port, SSLContext context, String... versions) throws IOException {
    var socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port);
    socket.setSoTimeout(30_000);
    socket.setTcpNoDelay(true);
    if (versions.length > 0) {
      socket.setEnabledProtocols(versions);
    }
    return new TlsPeer(socket);
  }

  /** Sends CONNECT with a user name and a password; returns whether the broker accepts it. */
  boolean connect(String clientId, String user, String password) throws IOException {
    return accepts("MQTT", new byte[] {5, (byte) 0xC2, 0, 0, 0}, clientId, user, password);
  }

  /** Like {@link #connect}, with a retained will. */
  boolean connectWithWill(String clientId, String topic) throws IOException {
    return accepts("MQTT", new byte[] {5, 0x2E, 0, 0, 0}, clientId, new byte[1], topic, "gone");
  }

  /** Like {@link #connectWithWill}, with a session and a delay of the will that last for days. */
  boolean connectWithDelayedWill(String clientId, String topic) throws IOException {
    byte[] header = {5, 0x2E, 0, 0, 5, 0x11, 0, 9, 0, 0};
    return accepts("MQTT", header, clientId, new byte[] {5, 0x18, 0, 9, 0, 0}, topic, "gone");
  }

  private boolean accepts(Object... fields) throws IOException {
    try {
      return ask(0x10, fields)[1] == 0;
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException refused) {
      return false;
    }
  }

  boolean connect(String clientId) throws IOException {
    return connect(clientId, "", "");
  }

  /** Publishes at QoS 1; returns whether the broker accepts the message. */
  boolean publish(String topic) throws IOException {
    byte[] puback = ask(0x32, topic, new byte[] {0, 1, 0});
    return puback.length == 2 || puback[2] >= 0;
  }

  /** Sends a packet of less than 128 bytes, and returns the body of the answer. */
  private byte[] ask(int type, Object... fields) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var out = new DataOutputStream(bytes);
    out.writeShort(type << 8);
    for (Object field : fields) {
      if (field instanceof String text) {
        out.writeUTF(text);
      } else {
        out.write((byte[]) field);
      }
    }
    byte[] packet = bytes.toByteArray();
    packet[1] = (byte) (packet.length - 2);
    socket.getOutputStream().write(packet);
    var in = new DataInputStream(socket.getInputStream());
    in.readByte();
    int length = in.readUnsignedByte();
    return in.readNBytes(length < 0x80 ? length : length - 0x80 + (in.readByte() << 7));
  }

  /** Sends the text, and returns the next line. */
  String say(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(UTF_8));
    var line = new ByteArrayOutputStream();
    for (int next; (next = socket.getInputStream().read()) >= 0 && next != '\n'; ) {
      line.write(next);
    }
    return line.toString(UTF_8).strip();
  }

  /** Waits until the broker has closed the connection; throws if it does not. */
  void awaitEnd() throws SocketTimeoutException {
    try {
      socket.getInputStream().readAllBytes();
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException reset) {
      // That is an end too.
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
