package io.blipmq.server.config;

import static io.blipmq.server.config.KeyType.address;
import static io.blipmq.server.config.KeyType.file;
import static io.blipmq.server.config.KeyType.files;
import static io.blipmq.server.config.KeyType.folder;
import static io.blipmq.server.config.KeyType.fsyncPolicy;
import static io.blipmq.server.config.KeyType.hosts;
import static io.blipmq.server.config.KeyType.integer;
import static io.blipmq.server.config.KeyType.listeners;
import static io.blipmq.server.config.KeyType.node;
import static io.blipmq.server.config.KeyType.nodes;
import static io.blipmq.server.config.KeyType.number;
import static io.blipmq.server.config.KeyType.oneOf;
import static io.blipmq.server.config.KeyType.origins;
import static io.blipmq.server.config.KeyType.secrets;
import static io.blipmq.server.config.KeyType.truth;

import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.subscription.SubscriptionSettings;
import io.blipmq.gateway.connection.config.AddressRange;
import io.blipmq.journal.JournalConfig;
import io.blipmq.journal.recovery.RecoveryPolicy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

// style: one table, longer with each key
/**
 * The one table of everything that can be configured. Parsing, environment names, error messages
 * and the docs page are all made from it.
 */
final class ConfigKeys {
  private static final List<ConfigKey<?>> ALL = new ArrayList<>();
  private static final int HOUR_MS = 3_600_000;
  private static final long YEAR_MS = 366L * 24 * HOUR_MS;
  private static final int MIB = 1 << 20;

  static final ConfigKey<HostPort> SERVER_BIND_ADDR =
      key(
          "server.bind_addr",
          address(),
          loopback(),
          "The address that clients connect to, with or without a port.",
          "bind_addr");
  static final ConfigKey<Integer> SERVER_PORT =
      key(
          "server.port",
          integer(0, 65_535),
          7_878,
          "The port that clients connect to. 0 picks a free one and logs it.",
          "port");
  static final ConfigKey<Boolean> ALLOW_PUBLIC_WITHOUT_KEYS =
      key(
          "server.allow_public_without_keys",
          truth(),
          false,
          "Without API keys the broker accepts everyone, so it refuses to listen on anything but"
              + " loopback. Set this to allow it.");
  static final ConfigKey<Integer> MAX_CONNECTIONS =
      key(
          "server.max_connections",
          integer(1, 1_000_000),
          10_000,
          "The maximum number of client connections. Further ones are closed at once.");
  static final ConfigKey<Integer> MAX_MESSAGE_SIZE_BYTES =
      key(
          "server.max_message_size_bytes",
          integer(1, 16 * MIB - 65_536),
          MIB,
          "The maximum size of a message: its payload, and its key and headers beyond their first"
              + " KiB. Larger ones are refused with 413.");
  static final ConfigKey<Integer> HELLO_TIMEOUT_MS =
      key(
          "server.hello_timeout_ms",
          integer(10, HOUR_MS),
          10_000,
          "How long a new connection may take to introduce itself and, where keys are set, to show"
              + " one. Then it is closed.");
  static final ConfigKey<Integer> SHUTDOWN_TIMEOUT_MS =
      key(
          "server.shutdown_timeout_ms",
          integer(0, HOUR_MS),
          5_000,
          "How long the broker waits after SIGINT or SIGTERM for consumers to settle what was"
              + " delivered to them.");
  static final ConfigKey<List<ListenerText>> LISTENERS =
      key(
          "server.listeners",
          listeners(),
          List.of(),
          "Further addresses for clients, each for all protocols or for one; see"
              + " [Listeners](#listeners).",
          "listener");
  static final ConfigKey<List<AddressRange>> TRUSTED_PROXIES =
      key(
          "server.trusted_proxies",
          KeyType.addressRanges(),
          List.of(),
          "The proxies that may name their clients, by `X-Forwarded-For` or in a PROXY header; see"
              + " [Proxies](proxies.md).");

  static final ConfigKey<Boolean> METRICS_ENABLED =
      key(
          "metrics.enabled",
          truth(),
          true,
          "Serves `/metrics`, `/healthz` and `/readyz` over HTTP.");
  static final ConfigKey<HostPort> METRICS_BIND_ADDR =
      key(
          "metrics.bind_addr",
          address(),
          loopback(),
          "The address of these pages, with or without a port.",
          "metrics_addr");
  static final ConfigKey<Integer> METRICS_PORT =
      key(
          "metrics.port",
          integer(0, 65_535),
          9_090,
          "The port of these pages. 0 picks a free one and logs it.",
          "metrics_port");
  static final ConfigKey<Integer> METRICS_MAX_SUBSCRIPTIONS =
      key(
          "metrics.max_subscriptions",
          integer(0, 100_000),
          1_000,
          "How many subscriptions `/metrics` lists: those with the largest lag.");
  static final ConfigKey<Integer> METRICS_MAX_TOPICS =
      key(
          "metrics.max_topics",
          integer(0, 100_000),
          1_000,
          "How many topics `/metrics` lists: those with the most published messages.");

  static final ConfigKey<Boolean> WAL_ENABLED =
      key(
          "wal.enabled",
          truth(),
          true,
          "Keeps a journal on disk. Without one, all messages are lost when the broker stops.");
  static final ConfigKey<Path> WAL_DIRECTORY =
      key(
          "wal.directory",
          folder(),
          Path.of("blipmq.wal"),
          "The folder of the journal, created if it is missing. A relative path begins at the"
              + " folder in which you start the broker.",
          "wal.path",
          "wal_path");
  static final ConfigKey<FsyncPolicy> FSYNC_POLICY =
      key(
          "wal.fsync_policy",
          fsyncPolicy(),
          EmbeddedOptions.DEFAULT_FSYNC,
          "When the broker syncs the journal to disk; see [the"
              + " table](#when-the-journal-is-synced).",
          "fsync_policy");
  static final ConfigKey<Integer> SEGMENT_SIZE_BYTES =
      key(
          "wal.segment_size_bytes",
          integer(MIB, 1 << 30),
          64 * MIB,
          "The size at which the journal starts a new file.");
  static final ConfigKey<Long> WAL_MAX_BYTES =
      key(
          "wal.max_bytes",
          number(0, 1L << 50),
          JournalConfig.DEFAULT_MAX_BYTES,
          "How much disk space the journal may take; unless you set it, at most half of the disk."
              + " When it is full, QoS 1 publishers get *storage full* until consumers have settled"
              + " enough. 0 means no limit, otherwise set at least 8 segments. An existing journal"
              + " that is larger is still read.");
  static final ConfigKey<Integer> HISTORY_PERCENT =
      key(
          "wal.history_percent",
          integer(0, 100),
          JournalConfig.DEFAULT_HISTORY_PERCENT,
          "How much of that space may hold messages that only later groups would read. They are the"
              + " first to go when space runs out. This applies to topics without a retention of"
              + " their own; see [Keeping](semantics.md#keeping).");
  static final ConfigKey<Long> HISTORY_AGE_MS =
      key(
          "wal.history_age_ms",
          number(0, 10 * YEAR_MS),
          BrokerConfig.DEFAULT_HISTORY_AGE.toMillis(),
          "How long such messages are kept at most. 0 means as long as there is space. A topic that"
              + " a publish created, and that nobody uses, is removed after the same time.");
  static final ConfigKey<RecoveryPolicy> RECOVERY =
      key(
          "wal.recovery",
          oneOf(RecoveryPolicy.class),
          RecoveryPolicy.SALVAGE,
          "What the broker does about a damaged record when it starts: `salvage` sets the damaged"
              + " part aside and logs what is lost, `strict` refuses to start.");

  static final ConfigKey<Integer> TOPIC_CAPACITY =
      key(
          "queues.topic_capacity",
          integer(0, 1 << 30),
          1_024,
          "How many of its latest messages a topic keeps in memory for later subscriptions.");
  static final ConfigKey<Integer> SUBSCRIBER_CAPACITY =
      key(
          "queues.subscriber_capacity",
          integer(1, 1 << 30),
          65_536,
          "How many messages a subscription may fall behind in memory before its overflow policy"
              + " applies.");
  static final ConfigKey<OverflowPolicy> OVERFLOW_POLICY =
      key(
          "queues.overflow_policy",
          oneOf(OverflowPolicy.class),
          OverflowPolicy.DROP_OLDEST,
          "What happens then, unless the subscription says otherwise.");
  static final ConfigKey<Long> MEMORY_LIMIT_BYTES =
      key(
          "queues.memory_limit_bytes",
          number(0, 1L << 44),
          0L,
          "How much memory topics and subscriptions may use before publishers get *queue full*. 0"
              + " means half of the heap, otherwise set at least 1048576.");
  static final ConfigKey<Boolean> AUTO_CREATE_TOPICS =
      key("queues.auto_create_topics", truth(), true, "Creates a topic when it is first used.");

  static final ConfigKey<Integer> MAX_BATCH =
      key(
          "delivery.max_batch",
          integer(1, 1_000_000),
          512,
          "The maximum number of messages in one frame to a client.");
  static final ConfigKey<Integer> MAX_BATCH_BYTES =
      key(
          "delivery.max_batch_bytes",
          integer(1, 15 * MIB),
          256 * 1_024,
          "The maximum size of the messages in one frame. A single larger message gets a frame of"
              + " its own.");
  static final ConfigKey<Integer> FLUSH_INTERVAL_MS =
      key(
          "delivery.flush_interval_ms",
          integer(0, 10_000),
          1,
          "How long the broker may collect messages for a client before it writes them. It writes"
              + " at once if no others follow.");
  static final ConfigKey<Integer> FANOUT_SHARDS =
      key(
          "delivery.fanout_shards",
          integer(0, 256),
          0,
          "The number of threads that serve connections. 0 means one for each processor.");
  static final ConfigKey<Long> DEFAULT_TTL_MS =
      key(
          "delivery.default_ttl_ms",
          number(0, YEAR_MS),
          0L,
          "The time to live of messages that come without one. 0 means no limit.");
  static final ConfigKey<Long> DEDUP_WINDOW_MS =
      key(
          "delivery.dedup_window_ms",
          number(0, YEAR_MS),
          120_000L,
          "How long a topic remembers the header `blip-dedup-id` of a message, and stores no other"
              + " message with the same value. 0 turns this off.");
  static final ConfigKey<Integer> ACK_DEADLINE_MS =
      key(
          "delivery.ack_deadline_ms",
          integer(10, 24 * HOUR_MS),
          30_000,
          "How long a consumer may take to settle a message before it is delivered again.");
  static final ConfigKey<Integer> MAX_RETRIES =
      key(
          "delivery.max_retries",
          integer(0, 1_000_000),
          3,
          "How often a message is delivered again before the broker gives up on it.",
          "max_retries");
  static final ConfigKey<Integer> RETRY_BACKOFF_MS =
      key(
          "delivery.retry_backoff_ms",
          integer(1, HOUR_MS),
          100,
          "The delay before the second attempt. It doubles with each further one.",
          "retry_backoff_ms");
  static final ConfigKey<Integer> RETRY_BACKOFF_MAX_MS =
      key(
          "delivery.retry_backoff_max_ms",
          integer(1, 24 * HOUR_MS),
          30_000,
          "The maximum delay between two attempts.");
  static final ConfigKey<Integer> MAX_LOST_WORKERS =
      key(
          "delivery.max_lost_workers",
          integer(0, 1_000_000),
          SubscriptionSettings.DEFAULT_MAX_LOST_WORKERS,
          "How many workers may die while they run one message alone before the broker gives up on"
              + " it. 0 does not count lost workers.");
  static final ConfigKey<GroupStart> NEW_GROUPS_START =
      key(
          "delivery.new_groups_start",
          oneOf(GroupStart.class),
          GroupStart.EARLIEST,
          "Where a new group starts if its first consumer names no position: at the `earliest`"
              + " message that the topic still has, or at the `latest`.");
  static final ConfigKey<DeadLetterPolicy> DEAD_LETTERS =
      key(
          "delivery.dead_letters",
          oneOf(DeadLetterPolicy.class),
          DeadLetterPolicy.TOPIC,
          "Where messages go that the broker has given up on: `topic` is"
              + " `$dlq/<topic>/<subscription>`, `discard` drops and counts them.");
  static final ConfigKey<Integer> MAX_DEAD_LETTERS =
      key(
          "delivery.max_dead_letters",
          integer(0, 1 << 30),
          0,
          "How many dead letters are kept for each group and topic. Beyond that, the oldest are"
              + " dropped. 0 keeps them until they are settled or resent.");

  static final ConfigKey<List<String>> ALLOWED_API_KEYS =
      key(
          "auth.allowed_api_keys",
          secrets(),
          List.of(),
          "API keys that may do everything. Without any key here or below, the broker accepts"
              + " everyone.",
          "allowed_api_keys");
  static final ConfigKey<List<KeyEntry>> AUTH_KEYS =
      key(
          "auth.keys",
          EntryFields.list(KeyEntry.EXPECTED, KeyEntry::of),
          List.of(),
          "API keys that may do less; see [Permissions](#permissions).",
          "auth.key");
  static final ConfigKey<List<User>> AUTH_USERS =
      key(
          "auth.users",
          EntryFields.list(User.EXPECTED, User::of),
          List.of(),
          "MQTT users with passwords; see [Users](#users).",
          "auth.user");
  static final ConfigKey<Path> AUTH_PASSWORD_FILE =
      key(
          "auth.password_file",
          file(),
          Path.of(""),
          "A password file in mosquitto's format; see [Users](#users).");
  static final ConfigKey<Path> AUTH_ACL_FILE =
      key(
          "auth.acl_file",
          file(),
          Path.of(""),
          "An ACL file in mosquitto's format, for the users of the password file and for anonymous"
              + " clients.");

  static final ConfigKey<LogLevel> LOG_LEVEL =
      key(
          "log.level",
          oneOf(LogLevel.class),
          LogLevel.INFO,
          "The least important level that is logged.");
  static final ConfigKey<LogFormat> LOG_FORMAT =
      key(
          "log.format",
          oneOf(LogFormat.class),
          LogFormat.TEXT,
          "How log lines are written: as `text`, or as `json` with one object on each line; see"
              + " [The log](monitoring.md#the-log).");

  static final ConfigKey<List<String>> HTTP_ALLOWED_ORIGINS =
      key(
          "http.allowed_origins",
          origins(),
          List.of(),
          "The origins of web pages that may use HTTP and WebSockets; `*` allows all. Requests from"
              + " other pages are refused. Programs other than browsers need no entry.");
  static final ConfigKey<List<String>> HTTP_ALLOWED_HOSTS =
      key(
          "http.allowed_hosts",
          hosts(),
          List.of(),
          "The host names by which clients may call a broker without API keys; `*` allows all. IP"
              + " addresses and names without a dot are always allowed. This stops web pages that"
              + " point their own name at your machine. It also applies to the metrics port if that"
              + " is on loopback.");
  static final ConfigKey<Integer> HTTP_MAX_BODY_BYTES =
      key(
          "http.max_body_bytes",
          integer(1_024, 1 << 30),
          8 * MIB,
          "The maximum size of a request body, for example of a batch. Larger ones are refused with"
              + " 413.");
  static final ConfigKey<Long> HTTP_MAX_BUFFERED_BYTES =
      key(
          "http.max_buffered_bytes",
          number(1_024, 1L << 44),
          64L * MIB,
          "How much memory all request bodies that are still arriving may take. Beyond that, they"
              + " are refused with 429.");
  static final ConfigKey<Integer> HTTP_MAX_CONSUMERS =
      key(
          "http.max_consumers",
          integer(1, 1_000_000),
          10_000,
          "How many HTTP requests of groups may have unsettled messages at the same time. Further"
              + " ones are refused with 429.");
  static final ConfigKey<Integer> HTTP_MAX_WAIT_MS =
      key(
          "http.max_wait_ms",
          integer(0, HOUR_MS),
          60_000,
          "The longest that a request may wait for a message.");
  static final ConfigKey<Integer> HTTP_REQUEST_TIMEOUT_MS =
      key(
          "http.request_timeout_ms",
          integer(10, HOUR_MS),
          30_000,
          "How long a request body may take to arrive, and how long a client may stop reading its"
              + " response. Then the connection is closed.");
  static final ConfigKey<Integer> HTTP_IDLE_TIMEOUT_MS =
      key(
          "http.idle_timeout_ms",
          integer(10, HOUR_MS),
          75_000,
          "How long an idle connection stays open for the next request.");
  static final ConfigKey<Integer> HTTP_HEARTBEAT_MS =
      key(
          "http.heartbeat_ms",
          integer(100, HOUR_MS),
          15_000,
          "How often clients that follow a topic by server-sent events get a heartbeat.");

  static final ConfigKey<Boolean> CONSOLE_ENABLED =
      key(
          "console.enabled",
          truth(),
          true,
          "Serves the [web console](console.md) at `/console/` on the port for clients.");
  static final ConfigKey<Boolean> CONSOLE_READ_ONLY =
      key(
          "console.read_only",
          truth(),
          false,
          "Refuses everything that changes something to those who use the console, whatever their"
              + " key permits.");
  static final ConfigKey<Boolean> CONSOLE_PAYLOADS =
      key(
          "console.payloads",
          truth(),
          true,
          "Whether the console shows the payloads of messages. Without them it still has their"
              + " keys, headers and times.");

  static final ConfigKey<List<Path>> TLS_CERTIFICATES =
      key(
          "tls.certificates",
          files(),
          List.of(),
          "PEM files, each with a certificate and its chain; see [TLS](#tls). A client that names"
              + " the server (SNI) gets the certificate for that name, others get the first.");
  static final ConfigKey<List<Path>> TLS_KEYS =
      key(
          "tls.keys",
          files(),
          List.of(),
          "PEM files with the private keys (not encrypted), in the order of the certificates.");
  static final ConfigKey<Path> TLS_CLIENT_CA =
      key(
          "tls.client_ca",
          file(),
          Path.of(""),
          "A PEM file with the authorities that sign client certificates. If you set it, every TLS"
              + " client needs such a certificate.");
  static final ConfigKey<Boolean> TLS_REQUIRED =
      key(
          "tls.required",
          truth(),
          false,
          "Accepts only TLS on `server.port`. Otherwise the first bytes of a connection tell.");

  static final ConfigKey<Integer> CACHE_MESSAGES =
      key(
          "jsonlines.cache_messages",
          integer(0, 100_000),
          100,
          "How many of a topic's latest messages a new JSON lines subscription gets first.");

  static final ConfigKey<Integer> MQTT_MAX_SESSIONS =
      key(
          "mqtt.max_sessions",
          integer(1, 10_000_000),
          50_000,
          "How many MQTT sessions may outlive their connection, counting those that are connected"
              + " now. A client that wants a further one is refused with 0x97 (3 in MQTT 3.1.1).");
  static final ConfigKey<Long> MQTT_MAX_SESSION_EXPIRY_MS =
      key(
          "mqtt.max_session_expiry_ms",
          number(0, 1L << 42),
          0L,
          "The longest that an MQTT session outlives its connection, rounded up to whole seconds. 0"
              + " means as long as the client asks, which in MQTT 3.1.1 is for ever.");
  static final ConfigKey<Long> MQTT_MAX_QUEUED_MESSAGES =
      key(
          "mqtt.max_queued_messages",
          number(0, 1L << 40),
          0L,
          "How many messages may wait for an MQTT session, or for a shared subscription that MQTT"
              + " clients have created. Beyond that, the oldest are dropped, at QoS 1 and 2 too. 0"
              + " means no limit; see [MQTT](mqtt.md#what-it-keeps).");
  static final ConfigKey<Boolean> MQTT_QUEUE_QOS0_MESSAGES =
      key(
          "mqtt.queue_qos0_messages",
          truth(),
          false,
          "Whether messages wait for the QoS 0 subscriptions of a session whose client is away.");
  static final ConfigKey<Boolean> MQTT_PACE_SHARED =
      key(
          "mqtt.pace_shared_subscriptions",
          truth(),
          true,
          "Whether a member of a shared subscription gets messages only as fast as it acknowledges"
              + " them. Turn it off for clients that acknowledge only after many messages.");
  static final ConfigKey<Integer> MQTT_MAX_KEEP_ALIVE_MS =
      key(
          "mqtt.max_keep_alive_ms",
          integer(0, 65_535_000),
          0,
          "The longest keep alive that an MQTT 5 client gets. 0 means as long as it asks for.");

  static final ConfigKey<Integer> REDIS_ACK_DEADLINE_MS =
      key(
          "redis.ack_deadline_ms",
          integer(10, 24 * HOUR_MS),
          HOUR_MS,
          "How long an entry of a stream, or a value moved by `BLMOVE`, may stay unacknowledged"
              + " before it is delivered again.");

  static final ConfigKey<String> CLUSTER_NODE =
      key(
          "cluster.node",
          node(),
          "",
          "The name of this node, one of `cluster.nodes`. It keeps its name for as long as it has"
              + " its data. Without a name, the broker is a single node.");
  static final ConfigKey<List<NodeText>> CLUSTER_NODES =
      key(
          "cluster.nodes",
          nodes(),
          List.of(),
          "The nodes that found the cluster, the same on each of them: a name, and where the other"
              + " nodes reach it. Nodes that you add or remove later need not stand here.");
  static final ConfigKey<HostPort> CLUSTER_ADVERTISE =
      key(
          "cluster.advertise",
          address(),
          new HostPort("", OptionalInt.empty()),
          "Where the Java client and the command line reach this node: the other nodes send them"
              + " here while it leads. Unless you set it, the host of this node in `cluster.nodes`,"
              + " with `server.port`.");
  static final ConfigKey<Boolean> CLUSTER_RELAY =
      key(
          "cluster.relay",
          truth(),
          true,
          "Whether a follower relays its clients to the leader. If not, it redirects HTTP with 307"
              + " and refuses MQTT and Redis clients.");
  static final ConfigKey<Integer> CLUSTER_ELECTION_TIMEOUT_MS =
      key(
          "cluster.election_timeout_ms",
          integer(100, 60_000),
          400,
          "How long a node hears nothing from the leader before it wants to lead itself: at least"
              + " this, and at most twice that. Set more where the network or the disks stall for"
              + " longer.");
  static final ConfigKey<Long> CLUSTER_CATCH_UP_BYTES =
      key(
          "cluster.catch_up_bytes",
          number(0, 1L << 50),
          4L << 30,
          "How much of its log a node keeps for others that were away: less if its disk is short of"
              + " space, and about 200,000 entries at most. A node that has missed more copies the"
              + " whole journal.");
  static final ConfigKey<Long> CLUSTER_MIN_FREE_BYTES =
      key(
          "cluster.min_free_bytes",
          number(0, 1L << 50),
          1L << 30,
          "A leader with less free space than this hands over the lead. If a majority of the nodes"
              + " has less, publishers get *storage full*.");
  static final ConfigKey<Integer> CLUSTER_WILL_GRACE_MS =
      key(
          "cluster.will_grace_ms",
          integer(0, HOUR_MS),
          10_000,
          "How long MQTT clients have to come back after another node has taken over, before it"
              + " publishes the wills of those that are missing.");
  static final ConfigKey<Path> CLUSTER_TLS_CA =
      key(
          "cluster.tls_ca",
          file(),
          Path.of(""),
          "A PEM file with the authorities that sign the certificates of nodes, and of nobody else."
              + " If you set it, the nodes speak TLS with each other, and each shows the first"
              + " certificate of `tls.certificates`. Without it, they must have private addresses:"
              + " whoever reaches their ports owns the data.");

  static final ConfigKey<List<WebhookEntry>> CONNECTORS_WEBHOOKS =
      key(
          "connectors.webhooks",
          EntryFields.list(WebhookEntry.EXPECTED, WebhookEntry::of),
          List.of(),
          "HTTP servers that get messages; see [Webhooks](connectors.md#webhooks).",
          "connectors.webhook");

  static final ConfigKey<List<BridgeEntry>> CONNECTORS_BRIDGES =
      key(
          "connectors.bridges",
          EntryFields.list(BridgeEntry.EXPECTED, BridgeEntry::of),
          List.of(),
          "Other brokers that share topics with this one; see [Bridges](connectors.md#bridges).",
          "connectors.bridge");

  private ConfigKeys() {}

  /** Makes a key, which is then one of {@link #all}. */
  private static <T> ConfigKey<T> key(
      String path, KeyType<T> type, T defaultValue, String doc, String... otherPaths) {
    ConfigKey<T> key = new ConfigKey<>(path, List.of(otherPaths), type, defaultValue, doc);
    ALL.add(key);
    return key;
  }

  /** Every key, in the order of the docs. */
  static List<ConfigKey<?>> all() {
    return Collections.unmodifiableList(ALL);
  }

  /** Every table, in the order of the docs. */
  static Set<String> tables() {
    Set<String> tables = new LinkedHashSet<>();
    ALL.forEach(key -> tables.add(key.table()));
    return tables;
  }

  /** The key of a path as files write it: {@code server.port} or, where it has one, flat. */
  static Optional<ConfigKey<?>> find(String path) {
    for (ConfigKey<?> key : ALL) {
      if (key.paths().contains(path)) {
        return Optional.of(key);
      }
    }
    return Optional.empty();
  }

  /** The key of the port that belongs to an address. */
  static ConfigKey<Integer> portOf(ConfigKey<?> address) {
    return address.path().equals(METRICS_BIND_ADDR.path()) ? METRICS_PORT : SERVER_PORT;
  }

  private static HostPort loopback() {
    return new HostPort("127.0.0.1", OptionalInt.empty());
  }
}
