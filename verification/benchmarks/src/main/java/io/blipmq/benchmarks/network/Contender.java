package io.blipmq.benchmarks.network;

import io.blipmq.bench.Setup.Transport;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ClientFrameEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A broker to measure. Each peer runs with the settings that suit the workload best. */
enum Contender {
  BLIPMQ("BlipMQ", "blip", "java"),
  BLIPMQ_MQTT("BlipMQ, MQTT", "mqtt", "java"),
  NATS("NATS", "nats", "nats-server"),
  JETSTREAM("NATS JetStream", "nats", "nats-server"),
  REDIS("Valkey", "redis", "valkey-server"),
  MOSQUITTO("mosquitto", "mqtt", "mosquitto"),
  HIVEMQ("HiveMQ CE", "mqtt", "hivemq"),
  NCHAN("Nchan", "http", "nginx"),

  /** An MQTT broker that already runs on this machine, at the address in {@code OTHER_MQTT}. */
  OTHER(System.getenv().getOrDefault("OTHER_MQTT_NAME", "other MQTT broker"), "mqtt", "");

  private static final String NCHAN_MODULE = "/usr/lib/nginx/modules/ngx_nchan_module.so";

  /** Where bench-network.sh puts the jars of HiveMQ. */
  private static final String HIVEMQ_JARS = "verification/benchmarks/target/hivemq";

  final String title;
  final String scheme;
  private final String program;

  Contender(String title, String scheme, String program) {
    this.title = title;
    this.scheme = scheme;
    this.program = program;
  }

  /** The folders, port, fsync policy and transport of one broker. */
  record Place(Path folder, Path repository, int port, String fsync, Transport transport) {}

  /** Whether this is BlipMQ. */
  boolean ours() {
    return program.equals("java");
  }

  boolean runsInJvm() {
    return ours() || this == HIVEMQ;
  }

  /** Returns the command that runs the broker in the foreground. */
  List<String> command(Place place) throws IOException {
    String port = Integer.toString(place.port);
    return switch (this) {
      case BLIPMQ, BLIPMQ_MQTT -> List.of(place.repository.resolve("blipmq").toString(), "start");
      case NATS -> List.of(find(), "-a", "127.0.0.1", "-p", port);
      case JETSTREAM ->
          List.of(
              find(),
              "-a",
              "127.0.0.1",
              "-p",
              port,
              "--jetstream",
              "--store_dir",
              place.folder.resolve("jetstream").toString());
      case REDIS ->
          List.of(
              find(),
              "--bind",
              "127.0.0.1",
              "--port",
              port,
              "--save",
              "",
              "--dir",
              place.folder.toString(),
              "--appendonly",
              place.fsync.isEmpty() ? "no" : "yes",
              "--appendfsync",
              place.fsync.equals("always") ? "always" : "everysec",
              "--maxclients",
              "20000",
              "--client-output-buffer-limit",
              "pubsub 0 0 0");
      case MOSQUITTO -> List.of(find(), "-c", mosquittoConfig(place).toString());
      case NCHAN ->
          List.of(
              find(),
              "-p",
              place.folder.toString(),
              "-e",
              "stderr",
              "-c",
              nchanConfig(place).toString());
      case HIVEMQ ->
          List.of(
              java(),
              "-Xmx1g",
              "-cp",
              place.repository.resolve(HIVEMQ_JARS) + "/*",
              place.repository.resolve("verification/benchmarks/hivemq/HiveMq.java").toString(),
              port,
              place.folder.toString());
      case OTHER -> throw new IllegalStateException("it runs already");
    };
  }

  /** Mosquitto does not start with only a WebSocket listener, so it also gets a Unix socket. */
  private static Path mosquittoConfig(Place place) throws IOException {
    String webSocket =
        """
        socket_domain ipv4
        protocol websockets
        listener 0 mosquitto.socket
        user %s
        """
            .formatted(System.getProperty("user.name"));
    return Files.writeString(
        place.folder.resolve("mosquitto.conf"),
        """
        allow_anonymous true
        max_queued_messages 0
        max_inflight_messages 0
        set_tcp_nodelay true
        listener %d 127.0.0.1
        %s
        """
            .formatted(place.port, place.transport == Transport.WEBSOCKET ? webSocket : ""));
  }

  /**
   * Nchan answers on BlipMQ's paths, so both get the same requests. It runs as one process, keeps
   * more messages than a publisher's window in memory, and logs no requests.
   */
  private static Path nchanConfig(Place place) throws IOException {
    return Files.writeString(
        place.folder.resolve("nginx.conf"),
        """
        load_module %s;
        daemon off;
        master_process off;
        pid nginx.pid;
        events { worker_connections 4096; }
        http {
          access_log off;
          keepalive_requests 1000000000;
          server {
            listen 127.0.0.1:%d;
            nchan_channel_id bench;
            nchan_message_buffer_length 1000;
            location /ws { nchan_publisher websocket; }
            location /api/v1/topics/ {
              nchan_pubsub http eventsource;
              nchan_subscriber_first_message newest;
            }
          }
        }
        """
            .formatted(NCHAN_MODULE, place.port));
  }

  /** Returns the broker's environment variables. */
  Map<String, String> environment(Place place) {
    return ours()
        ? Map.of(
            "BIND_ADDR",
            "127.0.0.1",
            "PORT",
            Integer.toString(place.port),
            "BLIPMQ_METRICS_ENABLED",
            "false",
            "BLIPMQ_SERVER_MAX_CONNECTIONS",
            "20000",
            "BLIPMQ_WAL_ENABLED",
            Boolean.toString(!place.fsync.isEmpty()),
            "WAL_PATH",
            place.folder.resolve("wal").toString(),
            "FSYNC_POLICY",
            place.fsync.isEmpty() ? "none" : place.fsync)
        : Map.of();
  }

  /** Whether the broker is installed. */
  boolean isThere(Path repository) {
    return switch (this) {
      case BLIPMQ, BLIPMQ_MQTT -> true;
      case HIVEMQ -> Files.isDirectory(repository.resolve(HIVEMQ_JARS));
      case OTHER -> System.getenv("OTHER_MQTT") != null;
      case NCHAN -> !find().equals(program) && Files.exists(Path.of(NCHAN_MODULE));
      case NATS, JETSTREAM, REDIS, MOSQUITTO -> !find().equals(program);
    };
  }

  /** Returns the environment variable that holds an address of {@link #OTHER}. */
  static String otherVariable(Transport transport) {
    return transport == Transport.WEBSOCKET ? "OTHER_MQTT_WEBSOCKET" : "OTHER_MQTT";
  }

  /** Returns a port of {@link #OTHER}. */
  static int otherPort(Transport transport) throws IOException {
    String variable = otherVariable(transport);
    String address = String.valueOf(System.getenv(variable));
    if (!address.matches("(localhost|127\\.0\\.0\\.1):\\d{1,5}")) {
      throw new IOException(variable + " is " + address + "; expected 127.0.0.1:PORT");
    }
    return Integer.parseInt(address.substring(address.indexOf(':') + 1));
  }

  /** Returns the process of {@link #OTHER}, if {@code OTHER_MQTT_PID} names it. */
  static Optional<ProcessHandle> otherProcess() throws IOException {
    String id = System.getenv("OTHER_MQTT_PID");
    if (id == null) {
      return Optional.empty();
    }
    Optional<ProcessHandle> process =
        id.matches("\\d{1,9}") ? ProcessHandle.of(Long.parseLong(id)) : Optional.empty();
    if (process.isEmpty()) {
      throw new IOException("OTHER_MQTT_PID is " + id + "; expected the id of a running process");
    }
    return process;
  }

  static String java() {
    return Path.of(System.getProperty("java.home"), "bin", "java").toString();
  }

  private String find() {
    for (String folder : List.of("/usr/bin", "/usr/sbin", "/usr/local/bin")) {
      Path path = Path.of(folder, program);
      if (Files.isExecutable(path)) {
        return path.toString();
      }
    }
    return program;
  }

  /** Returns a client's first request, which the broker answers. */
  byte[] greeting() {
    return switch (this) {
      case BLIPMQ -> {
        ByteBuf hello = Unpooled.buffer();
        ClientFrameEncoder.encode(hello, 1, new ClientFrame.Hello(2));
        byte[] bytes = new byte[hello.readableBytes()];
        hello.readBytes(bytes);
        yield bytes;
      }
      case NATS, JETSTREAM -> ascii("CONNECT {\"verbose\":false}\r\nPING\r\n");
      case REDIS -> ascii("PING\r\n");
      case NCHAN -> ascii("HEAD / HTTP/1.1\r\nHost: localhost\r\n\r\n");
      case BLIPMQ_MQTT, MOSQUITTO, HIVEMQ, OTHER ->
          // CONNECT, MQTT 3.1.1, clean session, no keep-alive, no client id
          HexFormat.of().parseHex("100c00044d51545404020000" + "0000");
    };
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
