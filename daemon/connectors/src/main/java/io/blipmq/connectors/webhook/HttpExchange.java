package io.blipmq.connectors.webhook;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.connectors.tls.PemTls;
import io.blipmq.connectors.tls.SendBuffer;
import io.blipmq.connectors.tls.Sockets;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Sends each request on a new connection, and blocks for the response. It connects to an address
 * that it has already resolved and checked, so that the name cannot lead elsewhere in between. It
 * does not follow redirects.
 */
final class HttpExchange {
  private static final int MAX_HEAD_BYTES = 16 << 10;

  /**
   * How much of a response's body is read. Closing with unread bytes would give the server an
   * error.
   */
  private static final int MAX_BODY_BYTES = 64 << 10;

  private static final int BODY_MILLIS = 1_000;

  /** A name lookup may take this much longer than a request, to allow for a second name server. */
  private static final Duration LOOKUP_GRACE = Duration.ofSeconds(10);

  private final Endpoint endpoint;
  private final Supplier<SSLSocketFactory> tls;

  HttpExchange(Endpoint endpoint, Supplier<SSLSocketFactory> tls) {
    this.endpoint = endpoint;
    this.tls = tls;
  }

  /**
   * Sends a request and returns the response.
   *
   * @throws IOException if there is no response; the message says why
   */
  Answer send(byte[] request) throws IOException {
    Duration timeout = endpoint.timeout();
    List<InetAddress> addresses =
        allowed(Sockets.resolve(endpoint.host(), timeout.plus(LOOKUP_GRACE)));
    long deadlineNanos = System.nanoTime() + TimeUnit.NANOSECONDS.convert(timeout);
    Future<?> timer = new CompletableFuture<>();
    try (Socket socket = Sockets.connect(addresses, endpoint.port(), timeout)) {
      // Closes the plain socket, because closing the TLS socket would wait for a blocked writer.
      timer = Sockets.abortAfter(socket, Duration.ofNanos(deadlineNanos - System.nanoTime()));
      SendBuffer buffer = SendBuffer.of(socket);
      try (Socket spoken =
          endpoint.isEncrypted() ? PemTls.handshake(tls.get(), socket, endpoint.host()) : socket) {
        var uploading = new AtomicBoolean(true);
        Future<Answer> answer = watch(spoken, socket, uploading);
        try {
          long beganNanos = System.nanoTime();
          for (int at = 0; at < request.length; ) {
            int count = Math.min(request.length - at, buffer.sliceBytes());
            spoken.getOutputStream().write(request, at, count);
            buffer.wrote(count);
            at += count;
            if (request.length > count && timer.cancel(false)) {
              timer = Sockets.abortAfter(socket, timeLeft(deadlineNanos, beganNanos));
            }
          }
          spoken.getOutputStream().flush();
        } catch (IOException e) {
          // The server may have answered before it closed. If not, reading fails too.
        }
        uploading.set(false);
        return await(answer);
      }
    } catch (IOException e) {
      if (timer.isDone() || e instanceof SocketTimeoutException) {
        throw new IOException("no answer within " + timeout.toMillis() + " ms", e);
      }
      throw e;
    } finally {
      timer.cancel(false);
    }
  }

  /**
   * Reads the response during the upload, because a server may answer before it has read the body
   * (RFC 9112, 9.5). After a success the upload goes on, since the server may still want the body.
   */
  private static Future<Answer> watch(Socket spoken, Socket plain, AtomicBoolean uploading) {
    var reading =
        new FutureTask<Answer>(() -> {
          boolean accepted = false;
          try {
            Answer answer = answer(spoken);
            accepted = answer.isSuccess();
            return answer;
          } finally {
            if (!accepted && uploading.get()) {
              Sockets.abort(plain);
            }
          }
        });
    Supervisor.startTask("blipmq-webhook-response", reading);
    return reading;
  }

  private static Answer await(Future<Answer> answer) throws IOException {
    try {
      return answer.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the request was interrupted", e);
    }
  }

  /**
   * Returns the time for the next progress or the response. An upload that advances does not use up
   * the timeout. A slow one gets up to twice the timeout on top, for the bytes in the buffers.
   */
  private Duration timeLeft(long deadlineNanos, long uploadBeganNanos) {
    Duration upload = Duration.ofNanos(System.nanoTime() - uploadBeganNanos);
    Duration most = endpoint.timeout().multipliedBy(2);
    return Duration.ofNanos(deadlineNanos - uploadBeganNanos)
        .plus(upload.compareTo(most) < 0 ? upload : most);
  }

  private List<InetAddress> allowed(List<InetAddress> addresses) throws IOException {
    List<InetAddress> allowed =
        addresses.stream()
            .filter(address -> endpoint.allowPrivate() || PublicAddresses.contains(address))
            .toList();
    if (!allowed.isEmpty()) {
      return allowed;
    }
    String address = addresses.getFirst().getHostAddress();
    throw new IOException(
        "the address "
            + (address.equals(endpoint.host()) ? address : address + " of " + endpoint.host())
            + " is not public; if this is intended, set allow_private = true (in Java,"
            + " withPrivateAddresses)");
  }

  private static Answer answer(Socket socket) throws IOException {
    InputStream in = socket.getInputStream();
    while (true) {
      String head = head(in);
      int status = status(head);
      // An interim response (1xx) is followed by the final one.
      if (status >= 200) {
        finish(socket, in, field(head, "content-length"));
        return Answer.of(status, field(head, "retry-after"), Instant.now());
      }
    }
  }

  private static String head(InputStream in) throws IOException {
    ByteArrayOutputStream head = new ByteArrayOutputStream();
    int ending = 0;
    while (ending < 2) {
      int b = in.read();
      if (b < 0 || head.size() == MAX_HEAD_BYTES) {
        throw new IOException(
            b < 0
                ? "the server closed the connection without an answer"
                : "the response is not HTTP");
      }
      head.write(b);
      ending = b == '\n' ? ending + 1 : b == '\r' ? ending : 0;
    }
    return head.toString(StandardCharsets.ISO_8859_1);
  }

  private static int status(String head) throws IOException {
    if (!head.matches("(?s)HTTP/1\\.[01] [1-9][0-9][0-9][ \r\n].*")) {
      throw new IOException("the response is not HTTP");
    }
    return Integer.parseInt(head.substring(9, 12));
  }

  private static @Nullable String field(String head, String name) {
    return head.lines()
        .filter(line -> line.regionMatches(true, 0, name + ":", 0, name.length() + 1))
        .map(line -> line.substring(name.length() + 1).strip())
        .findFirst()
        .orElse(null);
  }

  /** Drains a short body. Errors do not matter, because the status is already known. */
  private static void finish(Socket socket, InputStream in, @Nullable String length) {
    try {
      socket.setSoTimeout(BODY_MILLIS);
      boolean known = length != null && length.matches("[0-9]{1,9}");
      int most = known ? Math.min(Integer.parseInt(length), MAX_BODY_BYTES) : MAX_BODY_BYTES;
      in.skipNBytes(most);
    } catch (IOException e) {
      // The body is shorter than expected, or too slow.
    }
  }
}
