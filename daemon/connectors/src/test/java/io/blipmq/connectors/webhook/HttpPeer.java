package io.blipmq.connectors.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** An HTTP server whose connections a test accepts and answers itself. One thread. */
final class HttpPeer implements AutoCloseable {
  static final Duration LONG = Duration.ofSeconds(30);

  private final ServerSocket server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"));
  private final List<Socket> clients = new ArrayList<>();

  record Request(Socket client, String body) {
    void answer(int status, int retryAfterSeconds) throws IOException {
      client
          .getOutputStream()
          .write(
              "HTTP/1.1 %s X\r\nRetry-After: %s\r\nContent-Length: 0\r\n\r\n"
                  .formatted(status, retryAfterSeconds)
                  .getBytes(UTF_8));
    }

    void answer(int status) throws IOException {
      answer(status, 0);
    }
  }

  HttpPeer() throws IOException {
    server.setSoTimeout((int) LONG.toMillis());
  }

  Endpoint endpoint() {
    URI url = URI.create("http://127.0.0.1:" + server.getLocalPort());
    SigningKey key = SigningKey.of(SigningKey.generate());
    return Endpoint.of(url, key).withPrivateAddresses().withTimeout(LONG);
  }

  Socket accept() throws IOException {
    Socket client = server.accept();
    clients.add(client);
    client.setSoTimeout((int) LONG.toMillis());
    return client;
  }

  Request request() throws IOException {
    Socket client = accept();
    var in = new DataInputStream(new BufferedInputStream(client.getInputStream()));
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      head.append((char) in.readUnsignedByte());
    }
    String length = head.toString().replaceAll("(?s).*Content-Length: (\\d+).*", "$1");
    return new Request(client, new String(in.readNBytes(Integer.parseInt(length)), UTF_8));
  }

  @Override
  public void close() throws IOException {
    server.close();
    for (Socket client : clients) {
      client.close();
    }
  }
}
