import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.ConnectionEvent;
import io.blipmq.api.SubscribeOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A Java client with default options and a gap listener. It stalls in its handler, and connects
 * through a relay so that its link can be cut. The client reconnects by itself.
 */
final class JavaViewer extends Viewer {
  static final AtomicInteger TIMEOUTS = new AtomicInteger();

  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private volatile CompletableFuture<Boolean> linked = new CompletableFuture<>();
  private volatile boolean up;

  JavaViewer(int port) {
    super(port);
  }

  @Override
  void connect() throws IOException {
    linked.complete(true);
    if (!admitted) {
      var relay = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
      Thread.startVirtualThread(() -> accept(relay));
      subscribe(relay.getLocalPort());
    }
  }

  @Override
  void cut() throws IOException {
    up = false;
    linked = new CompletableFuture<>();
    for (Socket socket : sockets) {
      socket.close();
    }
    endStall();
  }

  private void subscribe(int relayPort) {
    BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + relayPort).withListener(this::report))
        .subscribe(PATTERN, SubscribeOptions.unnamed().withGapListener(gap -> countGap()))
        .onMessage(position -> {
          waitWhileStalled();
          countPosition(position.payload(), position.size());
        });
    admitted = true;
  }

  /** Counts a connection that was lost without a cut, and prints the first one's reason. */
  private void report(ConnectionEvent event) {
    if (event instanceof ConnectionEvent.Disconnected lost && up) {
      if (TIMEOUTS.getAndIncrement() == 0) {
        System.err.println("  a viewer lost its connection: " + lost.why());
      }
    }
    up = event instanceof ConnectionEvent.Connected;
  }

  private void accept(ServerSocket relay) {
    try (relay) {
      while (true) {
        Socket client = relay.accept();
        client.setTcpNoDelay(true);
        linked.join();
        Socket broker = dial();
        sockets.addAll(List.of(client, broker));
        Thread.startVirtualThread(() -> copy(client, broker));
        Thread.startVirtualThread(() -> copy(broker, client));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void copy(Socket from, Socket to) {
    try (from;
        to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException expected) {
      // The link was cut.
    }
  }
}
