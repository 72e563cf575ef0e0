package io.blipmq.stress;

import io.blipmq.api.Message;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.eclipse.paho.client.mqttv3.IMqttActionListener;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.IMqttToken;
import org.eclipse.paho.client.mqttv3.MqttAsyncClient;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.jspecify.annotations.Nullable;

/**
 * Mosquitto at one end of a bridge.
 *
 * <p>Mosquitto acknowledges a message before it saves it, even with {@code autosave_on_changes}, so
 * SIGKILL loses messages that no bridge can bring back. Publishers and the bridge therefore reach
 * it through a {@link CommitProxy}, which holds its answers until it has saved. Whatever is missing
 * then was lost by the bridge. {@code -Dmosquitto.unsaved=true} passes answers on at once.
 */
final class MosquittoEnd implements BridgeEnd {
  private static final long PATIENCE_MILLIS = 60_000;

  private final Path folder;
  private final BridgeTraffic incoming;
  private final CommitProxy proxy;
  private final List<MqttAsyncClient> clients = new ArrayList<>();
  private volatile @Nullable Process process;
  private volatile @Nullable MqttAsyncClient publisher;

  MosquittoEnd(Path folder, CommitProxy proxy, BridgeTraffic incoming) {
    this.folder = folder;
    this.proxy = proxy;
    this.incoming = incoming;
  }

  @Override
  public String url() {
    return "mqtt://127.0.0.1:" + proxy.port();
  }

  @Override
  public void start() {
    try {
      int port = launch();
      MqttAsyncClient saver = connect(port, "saver", true);
      connect(port, "reader", false)
          .subscribe(incoming.topics(), 1)
          .waitForCompletion(PATIENCE_MILLIS);
      proxy.forwardTo(port, () -> Boolean.getBoolean("mosquitto.unsaved") || save(saver));
      publisher = connect(proxy.port(), "publisher", true);
    } catch (IOException | MqttException e) {
      throw new AssertionError("mosquitto does not start: " + e, e);
    }
  }

  private int launch() throws IOException {
    int port;
    try (ServerSocket free = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    Path file = folder.resolve("mosquitto.conf");
    Files.writeString(
        file,
        """
        listener %d 127.0.0.1
        allow_anonymous true
        user %s
        set_tcp_nodelay true
        max_queued_messages 0
        max_inflight_messages 100
        persistence true
        persistence_location %s/
        autosave_on_changes true
        autosave_interval 1
        log_type error
        log_type warning
        log_type notice
        """
            .formatted(port, System.getProperty("user.name"), folder));
    Process started =
        new ProcessBuilder("mosquitto", "-c", file.toString())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(folder.resolve("log").toFile()))
            .start();
    process = started;
    BridgeKillLoop.await(
        () -> !started.isAlive() || listens(port), () -> "mosquitto does not listen");
    return port;
  }

  private static boolean listens(int port) {
    try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private MqttAsyncClient connect(int port, String name, boolean clean) throws MqttException {
    var client = new MqttAsyncClient("tcp://127.0.0.1:" + port, name, new MemoryPersistence());
    clients.add(client);
    client.setCallback(new Arrivals(incoming));
    MqttConnectOptions options = new MqttConnectOptions();
    options.setCleanSession(clean);
    options.setMaxInflight(1_000);
    client.connect(options).waitForCompletion(PATIENCE_MILLIS);
    return client;
  }

  /**
   * A retained message is a change, which mosquitto's one thread saves before it reads the client's
   * next packet. So the second answer proves the save.
   */
  private static boolean save(MqttAsyncClient saver) {
    try {
      saver.publish("save", new byte[1], 1, true).waitForCompletion(PATIENCE_MILLIS);
      saver.publish("saved", new byte[1], 1, false).waitForCompletion(PATIENCE_MILLIS);
      return true;
    } catch (MqttException e) {
      return false;
    }
  }

  @Override
  public CompletableFuture<?> publish(String topic, Message message) {
    CompletableFuture<Void> confirmed = new CompletableFuture<>();
    try {
      byte[] payload = message.text().getBytes(StandardCharsets.UTF_8);
      Objects.requireNonNull(publisher)
          .publish(topic, payload, 1, false, null, new Confirmation(confirmed));
    } catch (MqttException e) {
      confirmed.completeExceptionally(e);
    }
    return confirmed;
  }

  @Override
  public void kill() {
    Objects.requireNonNull(process).destroyForcibly().onExit().join();
    proxy.disconnect();
    BridgeKillLoop.await(
        () -> clients.stream().noneMatch(MqttAsyncClient::isConnected),
        () -> "a client of mosquitto is still connected");
    clients.clear();
  }

  @Override
  public void close() {
    Optional.ofNullable(process).ifPresent(last -> last.destroyForcibly().onExit().join());
  }

  private record Confirmation(CompletableFuture<Void> confirmed) implements IMqttActionListener {
    @Override
    public void onSuccess(IMqttToken token) {
      confirmed.complete(null);
    }

    @Override
    public void onFailure(IMqttToken token, Throwable reason) {
      confirmed.completeExceptionally(reason);
    }
  }

  private record Arrivals(BridgeTraffic traffic) implements MqttCallback {
    @Override
    public void messageArrived(String topic, MqttMessage message) {
      traffic.arrived(new String(message.getPayload(), StandardCharsets.UTF_8));
    }

    @Override
    public void connectionLost(Throwable reason) {}

    @Override
    public void deliveryComplete(IMqttDeliveryToken token) {}
  }
}
