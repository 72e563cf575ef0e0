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
import static io.blipmq.server.config.KeyType.suites;
import static io.blipmq.server.config.KeyType.truth;

import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.internal.HostPort;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.gateway.connection.auth.LoginPolicy;
import io.blipmq.gateway.connection.config.AddressRange;
import io.blipmq.journal.CheckPolicy;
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

// style: a single table, which grows with each key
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
          "The address for client connections, with an optional port. Unless it is set, the broker"
              + " also listens on ::1 where it can.",
          "bind_addr");
  static final ConfigKey<Integer> SERVER_PORT =
      key(
          "server.port",
          integer(0, 65_535),
          7_878,
          "The port for client connections. 0 picks a free port and logs it.",
          "port");
  static final ConfigKey<Boolean> ALLOW_PUBLIC_WITHOUT_KEYS =
      key(
          "server.allow_public_without_keys",
          truth(),
          false,
          "Allows listening beyond loopback without API keys. Anyone who can connect can then use"
              + " the broker.");
  static final ConfigKey<Integer> MAX_CONNECTIONS =
      key(
          "server.max_connections",
          integer(1, 1_000_000),
          10_000,
          "The maximum number of client connections. Additional connections are closed"
              + " immediately, unless they can replace one that has a browser token.");
  static final ConfigKey<Integer> MAX_SUBSCRIPTIONS =
      key(
          "server.max_subscriptions_per_connection",
          integer(1, 1_000_000),
          10_000,
          "The maximum number of subscriptions or Redis channels of one connection.");
  static final ConfigKey<Integer> MAX_MESSAGE_SIZE_BYTES =
      key(
          "server.max_message_size_bytes",
          integer(1, 16 * MIB - 65_536),
          MIB,
          "The maximum size of a payload. The key and headers may take as much again, plus 256"
              + " KiB.");
  static final ConfigKey<Integer> HELLO_TIMEOUT_MS =
      key(
          "server.hello_timeout_ms",
          integer(10, HOUR_MS),
          10_000,
          "The time a new connection has to complete its handshake and authenticate.");
  static final ConfigKey<Integer> SHUTDOWN_TIMEOUT_MS =
      key(
          "server.shutdown_timeout_ms",
          integer(0, HOUR_MS),
          5_000,
          "How long the broker waits after SIGINT or SIGTERM for consumers to settle their"
              + " messages, and for subscribers to read their last ones.");
  static final ConfigKey<List<ListenerText>> LISTENERS =
      key(
          "server.listeners",
          listeners(),
          List.of(),
          "Additional addresses for clients; see [Listeners](#listeners).",
          "listener");
  static final ConfigKey<List<AddressRange>> TRUSTED_PROXIES =
      key(
          "server.trusted_proxies",
          KeyType.addressRanges(),
          List.of(),
          "The [proxies](proxies.md) that may report client addresses in `X-Forwarded-For` or a"
              + " PROXY header.");

  static final ConfigKey<Boolean> METRICS_ENABLED =
      key("metrics.enabled", truth(), true, "Serves metrics and health checks over HTTP.");
  static final ConfigKey<HostPort> METRICS_BIND_ADDR =
      key(
          "metrics.bind_addr",
          address(),
          loopback(),
          "The address for metrics and health checks, with an optional port.",
          "metrics_addr");
  static final ConfigKey<Integer> METRICS_PORT =
      key(
          "metrics.port",
          integer(0, 65_535),
          9_090,
          "The port for metrics and health checks. 0 picks a free port and logs it.",
          "metrics_port");
  static final ConfigKey<Integer> METRICS_MAX_SUBSCRIPTIONS =
      key(
          "metrics.max_subscriptions",
          integer(0, 100_000),
          1_000,
          "The maximum number of subscriptions in `/metrics`, chosen by lag, pinned bytes and"
              + " losses.");
  static final ConfigKey<Integer> METRICS_MAX_TOPICS =
      key(
          "metrics.max_topics",
          integer(0, 100_000),
          1_000,
          "The maximum number of topics in `/metrics`, chosen by most published messages.");

  static final ConfigKey<Boolean> WAL_ENABLED =
      key(
          "wal.enabled",
          truth(),
          true,
          "Keeps a journal on disk. Without it, all messages are lost when the broker stops.");
  static final ConfigKey<Path> WAL_DIRECTORY =
      key(
          "wal.directory",
          folder(),
          Path.of("blipmq.wal"),
          "The journal's folder, created if missing. A relative path starts at the working"
              + " directory.",
          "wal.path",
          "wal_path");
  static final ConfigKey<FsyncPolicy> FSYNC_POLICY =
      key(
          "wal.fsync_policy",
          fsyncPolicy(),
          EmbeddedOptions.DEFAULT_FSYNC,
          "When the journal is synced to disk. With `always` and `every_n`, confirmations wait for"
              + " the sync; with the others, a power cut can lose confirmed messages. See"
              + " [Durability](journal.md#durability).",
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
          "The journal's size limit, beyond which QoS 1 publishers get *storage full*. The default"
              + " is capped at half of the disk. Set at least 8 segments, or 0 for no limit.");
  static final ConfigKey<Integer> HISTORY_PERCENT =
      key(
          "wal.history_percent",
          integer(0, 100),
          JournalConfig.DEFAULT_HISTORY_PERCENT,
          "The share of the journal's space for [history](topics.md#history) that has been read."
              + " With 0, the journal keeps no unread history either.");
  static final ConfigKey<Long> HISTORY_AGE_MS =
      key(
          "wal.history_age_ms",
          number(0, 10 * YEAR_MS),
          BrokerConfig.DEFAULT_HISTORY_AGE.toMillis(),
          "The maximum age of history, and of unused, automatically created topics. 0 means no"
              + " limit.");
  static final ConfigKey<Long> CHECK_INTERVAL_MS =
      key(
          "wal.check_interval_ms",
          number(0, YEAR_MS),
          CheckPolicy.DEFAULT.interval().toMillis(),
          "How often the [background check](journal.md#background-check) runs. 0 turns it off.");
  static final ConfigKey<Long> CHECK_BYTES_PER_SECOND =
      key(
          "wal.check_bytes_per_second",
          number(1, 1L << 40),
          CheckPolicy.DEFAULT.bytesPerSecond(),
          "How fast the background check may read.");
  static final ConfigKey<RecoveryPolicy> RECOVERY =
      key(
          "wal.recovery",
          oneOf(RecoveryPolicy.class),
          RecoveryPolicy.SALVAGE,
          "How to handle a damaged journal at startup: `salvage` sets the damage aside and logs the"
              + " loss; `strict` refuses to start.");

  static final ConfigKey<Integer> TOPIC_CAPACITY =
      key(
          "queues.topic_capacity",
          integer(0, 1 << 30),
          1_024,
          "The number of recent messages that a topic keeps in memory for future subscriptions."
              + " 0 leaves only the [limit in bytes](topics.md#history).");
  static final ConfigKey<Long> HISTORY_BYTES =
      key(
          "queues.history_bytes",
          number(0, 1L << 44),
          0L,
          "The memory for the [history](topics.md#history) of all topics together. It is part of"
              + " the memory limit. 0 means an eighth of that limit.");
  static final ConfigKey<Boolean> HISTORY_IN_MEMORY =
      key(
          "queues.history_in_memory",
          truth(),
          true,
          "If false, `topic_capacity` is ignored, and new subscriptions can rely only on the"
              + " journal's history and a topic's own retention.");
  static final ConfigKey<Boolean> EVICT_UNREAD_TOPICS =
      key(
          "queues.evict_unread_topics",
          truth(),
          false,
          "If true, a broker that has no memory for a new topic, subscription or session deletes"
              + " its oldest [unread topics](overload.md#resource-limits) of up to 64 messages,"
              + " with their QoS 1 messages. Topics with a group or a retained message stay.");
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
          "The default policy for a subscription that [reaches its"
              + " capacity](overload.md#falling-behind).");
  static final ConfigKey<Long> MEMORY_LIMIT_BYTES =
      key(
          "queues.memory_limit_bytes",
          number(0, 1L << 44),
          0L,
          "The memory limit for messages, topics and subscriptions. Set at least 1 MiB, or 0 for"
              + " half of the heap.");
  static final ConfigKey<Boolean> AUTO_CREATE_TOPICS =
      key("queues.auto_create_topics", truth(), true, "Creates topics on first use.");

  static final ConfigKey<Integer> MAX_BATCH =
      key(
          "delivery.max_batch",
          integer(1, 1_000_000),
          512,
          "The maximum number of messages per frame to a client.");
  static final ConfigKey<Integer> MAX_BATCH_BYTES =
      key(
          "delivery.max_batch_bytes",
          integer(1, 15 * MIB),
          256 * 1_024,
          "The maximum message bytes per frame. A larger message gets its own frame.");
  static final ConfigKey<Integer> FLUSH_INTERVAL_MS =
      key(
          "delivery.flush_interval_ms",
          integer(0, 10_000),
          1,
          "How long the broker may batch writes to a client. It writes immediately if no more"
              + " messages follow.");
  static final ConfigKey<Integer> FANOUT_SHARDS =
      key(
          "delivery.fanout_shards",
          integer(0, 256),
          0,
          "The number of threads that serve connections. 0 means one per processor.");
  static final ConfigKey<Long> DEFAULT_TTL_MS =
      key(
          "delivery.default_ttl_ms",
          number(0, YEAR_MS),
          0L,
          "The default time to live of messages. 0 means no limit.");
  static final ConfigKey<Long> DEDUP_WINDOW_MS =
      key(
          "delivery.dedup_window_ms",
          number(0, YEAR_MS),
          120_000L,
          "How long a topic remembers each `blip-dedup-id`. 0 disables deduplication by id.");
  static final ConfigKey<Integer> ACK_DEADLINE_MS =
      key(
          "delivery.ack_deadline_ms",
          integer(10, 24 * HOUR_MS),
          30_000,
          "The time a consumer has to settle a message before it is redelivered.");
  static final ConfigKey<Integer> MAX_RETRIES =
      key(
          "delivery.max_retries",
          integer(0, 1_000_000),
          SubscriptionSettings.GROUP_RETRIES,
          "The number of retries before a message becomes a dead letter. Unless it is set,"
              + " subscribers without a group get 3.",
          "max_retries");
  static final ConfigKey<Integer> RETRY_BACKOFF_MS =
      key(
          "delivery.retry_backoff_ms",
          integer(1, HOUR_MS),
          100,
          "The delay before the first retry. It doubles with each retry.",
          "retry_backoff_ms");
  static final ConfigKey<Integer> RETRY_BACKOFF_MAX_MS =
      key(
          "delivery.retry_backoff_max_ms",
          integer(1, 24 * HOUR_MS),
          30_000,
          "The maximum delay between attempts.");
  static final ConfigKey<Integer> MAX_LOST_WORKERS =
      key(
          "delivery.max_lost_workers",
          integer(0, 1_000_000),
          SubscriptionSettings.DEFAULT_MAX_LOST_WORKERS,
          "How many workers a [suspect message](settling.md#lost-workers) may kill before it"
              + " becomes a dead letter. 0 disables the count.");
  static final ConfigKey<GroupStart> NEW_GROUPS_START =
      key(
          "delivery.new_groups_start",
          oneOf(GroupStart.class),
          GroupStart.EARLIEST,
          "The default start position of new groups.");
  static final ConfigKey<DeadLetterPolicy> DEAD_LETTERS =
      key(
          "delivery.dead_letters",
          oneOf(DeadLetterPolicy.class),
          DeadLetterPolicy.TOPIC,
          "Whether dead letters go to `$dlq/<topic>/<group>`, or are discarded and counted.");
  static final ConfigKey<Integer> MAX_DEAD_LETTERS =
      key(
          "delivery.max_dead_letters",
          integer(0, 1 << 30),
          0,
          "The maximum number of dead letters per topic and group; the oldest are dropped. 0 means"
              + " no limit.");
  static final ConfigKey<Boolean> RECORD_QOS0_OFFSETS =
      key(
          "delivery.record_qos0_offsets",
          truth(),
          true,
          "If false, no group writes a record for each QoS 0 message, and a crash"
              + " [reuses their offsets](journal.md#reused-offsets).");

  static final ConfigKey<List<String>> ALLOWED_API_KEYS =
      key(
          "auth.allowed_api_keys",
          secrets(),
          List.of(),
          "API keys with full access.",
          "allowed_api_keys");
  static final ConfigKey<List<KeyEntry>> AUTH_KEYS =
      key(
          "auth.keys",
          EntryFields.list(KeyEntry.EXPECTED, KeyEntry::of),
          List.of(),
          "API keys with limited [permissions](#permissions).",
          "auth.key");
  static final ConfigKey<List<User>> AUTH_USERS =
      key(
          "auth.users",
          EntryFields.list(User.EXPECTED, User::of),
          List.of(),
          "MQTT and Redis [users](#users) with passwords.",
          "auth.user");
  static final ConfigKey<List<JwtEntry>> AUTH_JWT =
      key(
          "auth.jwt",
          EntryFields.list(JwtEntry.EXPECTED, JwtEntry::of),
          List.of(),
          "Identity providers whose [tokens](#json-web-tokens) can log in.");
  static final ConfigKey<Path> AUTH_PASSWORD_FILE =
      key(
          "auth.password_file",
          file(),
          Path.of(""),
          "A password file in [mosquitto's format](#mosquittos-files).");
  static final ConfigKey<Path> AUTH_ACL_FILE =
      key(
          "auth.acl_file",
          file(),
          Path.of(""),
          "An ACL file in mosquitto's format, for the password file's users, certificates and"
              + " anonymous clients.");

  /** The only table inside another one. */
  static final String AUTH_CERTIFICATE = "auth.certificate";

  static final ConfigKey<List<String>> AUTH_CERTIFICATE_PUBLISH =
      key(
          AUTH_CERTIFICATE + ".publish",
          KeyType.patterns(),
          List.of(),
          "Where clients that [log in with a certificate](devices.md#log-in-with-certificates) may"
              + " publish.");
  static final ConfigKey<List<String>> AUTH_CERTIFICATE_SUBSCRIBE =
      key(AUTH_CERTIFICATE + ".subscribe", KeyType.patterns(), List.of(), "What they may read.");
  static final ConfigKey<List<String>> AUTH_CERTIFICATE_GROUPS =
      key(
          AUTH_CERTIFICATE + ".groups",
          KeyType.groups(),
          List.of("*"),
          "The groups that they may use.");
  static final ConfigKey<Integer> AUTH_CERTIFICATE_MESSAGES =
      key(
          AUTH_CERTIFICATE + "." + LoginPolicy.MESSAGES,
          integer(0, LoginPolicy.MAX),
          0,
          "The [limit](#limits) on the messages that each certificate publishes a second; 0 for"
              + " none.");
  static final ConfigKey<Integer> AUTH_CERTIFICATE_BYTES =
      key(
          AUTH_CERTIFICATE + "." + LoginPolicy.BYTES,
          integer(0, LoginPolicy.MAX),
          0,
          "The limit on the bytes that it publishes a second; 0 for none.");
  static final ConfigKey<Integer> AUTH_CERTIFICATE_CONNECTIONS =
      key(
          AUTH_CERTIFICATE + "." + LoginPolicy.CONNECTIONS,
          integer(0, LoginPolicy.MAX),
          0,
          "The limit on its connections; 0 for none.");
  static final ConfigKey<Boolean> AUTH_CERTIFICATE_SENDER =
      key(
          AUTH_CERTIFICATE + "." + LoginPolicy.SENDER,
          KeyType.truth(),
          false,
          "Whether its messages name it as their [sender](#the-sender).");
  static final ConfigKey<String> AUTH_TOKEN_SECRET =
      key(
          "auth.token_secret",
          KeyType.tokenSecret(),
          "",
          "Signs browser tokens so that [other brokers](edges.md#tokens) with this secret accept"
              + " them.");

  static final ConfigKey<LogLevel> LOG_LEVEL =
      key("log.level", oneOf(LogLevel.class), LogLevel.INFO, "The lowest level that is logged.");
  static final ConfigKey<LogFormat> LOG_FORMAT =
      key(
          "log.format",
          oneOf(LogFormat.class),
          LogFormat.TEXT,
          "The format of [log lines](monitoring.md#the-log).");

  static final ConfigKey<List<String>> HTTP_ALLOWED_ORIGINS =
      key(
          "http.allowed_origins",
          origins(),
          List.of(),
          "The origins of web pages that may use HTTP and WebSocket; `*` allows all. This affects"
              + " only browsers.");
  static final ConfigKey<List<String>> HTTP_ALLOWED_HOSTS =
      key(
          "http.allowed_hosts",
          hosts(),
          List.of(),
          "Additional [host names](http.md#browser-security) that a broker without API keys answers"
              + " to; `*` allows all.");
  static final ConfigKey<Integer> HTTP_MAX_BODY_BYTES =
      key(
          "http.max_body_bytes",
          integer(1_024, 1 << 30),
          8 * MIB,
          "The maximum size of a request body. Larger bodies get 413.");
  static final ConfigKey<Long> HTTP_MAX_BUFFERED_BYTES =
      key(
          "http.max_buffered_bytes",
          number(1_024, 1L << 44),
          64L * MIB,
          "The total memory for request bodies that are still arriving. Further requests get 429.");
  static final ConfigKey<Integer> HTTP_MAX_CONSUMERS =
      key(
          "http.max_consumers",
          integer(1, 1_000_000),
          10_000,
          "The maximum number of receive requests with unsettled messages. Further requests get"
              + " 429.");
  static final ConfigKey<Integer> HTTP_MAX_WAIT_MS =
      key(
          "http.max_wait_ms",
          integer(0, HOUR_MS),
          60_000,
          "The maximum time that a request may wait for a message.");
  static final ConfigKey<Integer> HTTP_REQUEST_TIMEOUT_MS =
      key(
          "http.request_timeout_ms",
          integer(10, HOUR_MS),
          30_000,
          "How long each 4 KiB of a request body may take to arrive, or a client may stop reading,"
              + " before the connection is closed.");
  static final ConfigKey<Integer> HTTP_IDLE_TIMEOUT_MS =
      key(
          "http.idle_timeout_ms",
          integer(10, HOUR_MS),
          75_000,
          "How long an idle connection stays open.");
  static final ConfigKey<Integer> HTTP_HEARTBEAT_MS =
      key(
          "http.heartbeat_ms",
          integer(100, HOUR_MS),
          15_000,
          "The heartbeat interval of server-sent events.");

  static final ConfigKey<Boolean> CONSOLE_ENABLED =
      key(
          "console.enabled",
          truth(),
          true,
          "Serves the [web console](console.md) at `/console/` on the client port.");
  static final ConfigKey<Boolean> CONSOLE_READ_ONLY =
      key(
          "console.read_only",
          truth(),
          false,
          "Refuses all changes from the console, regardless of permissions.");
  static final ConfigKey<Boolean> CONSOLE_PAYLOADS =
      key(
          "console.payloads",
          truth(),
          true,
          "Shows message payloads in the console. Keys, headers and times are always shown.");

  static final ConfigKey<List<Path>> TLS_CERTIFICATES =
      key(
          "tls.certificates",
          files(),
          List.of(),
          "PEM files, each with a certificate and its chain; see [TLS](#tls).");
  static final ConfigKey<List<Path>> TLS_KEYS =
      key(
          "tls.keys",
          files(),
          List.of(),
          "The unencrypted private keys, in the order of the certificates.");
  static final ConfigKey<Path> TLS_CLIENT_CA =
      key(
          "tls.client_ca",
          file(),
          Path.of(""),
          "A PEM file of certificate authorities. If set, every TLS client needs a certificate"
              + " signed by one of them, and `server.port` accepts only TLS.");
  static final ConfigKey<List<String>> TLS_CIPHERS =
      key("tls.ciphers", suites(), List.of(), "The [cipher suites](#cipher-suites) for clients.");
  static final ConfigKey<Boolean> TLS_REQUIRED =
      key("tls.required", truth(), false, "Refuses unencrypted connections on `server.port`.");

  static final ConfigKey<Integer> CACHE_MESSAGES =
      key(
          "jsonlines.cache_messages",
          integer(0, 100_000),
          100,
          "The number of recent messages replayed to a new JSON lines subscription.");

  static final ConfigKey<Integer> MQTT_MAX_SESSIONS =
      key(
          "mqtt.max_sessions",
          integer(1, 10_000_000),
          50_000,
          "The maximum number of persistent sessions, connected or not. Further ones are refused"
              + " with 0x97 (3 in MQTT 3.1.1).");
  static final ConfigKey<Long> MQTT_MAX_SESSION_EXPIRY_MS =
      key(
          "mqtt.max_session_expiry_ms",
          number(0, 1L << 42),
          0L,
          "The maximum session expiry, rounded up to seconds. 0 accepts the client's value, which"
              + " in MQTT 3.1.1 is forever.");
  static final ConfigKey<Long> MQTT_MAX_QUEUED_MESSAGES =
      key(
          "mqtt.max_queued_messages",
          number(0, 1L << 40),
          0L,
          "The maximum backlog of a session, or of a shared subscription created over MQTT. The"
              + " oldest messages are dropped, at any QoS. 0 means no limit; see"
              + " [MQTT](mqtt.md#offline-clients).");
  static final ConfigKey<Boolean> MQTT_QUEUE_QOS0_MESSAGES =
      key(
          "mqtt.queue_qos0_messages",
          truth(),
          false,
          "Queues messages for the QoS 0 subscriptions of offline clients.");
  static final ConfigKey<Boolean> MQTT_PACE_SHARED =
      key(
          "mqtt.pace_shared_subscriptions",
          truth(),
          true,
          "Sends to each member of a shared subscription only as fast as it acknowledges.");
  static final ConfigKey<Boolean> MQTT_STRICT_PACING =
      key(
          "mqtt.strict_pacing",
          truth(),
          false,
          "Sends a paced member of a shared subscription no further messages while it is silent."
              + " Enable this for long jobs. It stalls clients that acknowledge in batches.");
  static final ConfigKey<Integer> MQTT_MAX_KEEP_ALIVE_MS =
      key(
          "mqtt.max_keep_alive_ms",
          integer(0, 65_535_000),
          0,
          "The maximum keep-alive interval of MQTT 5 clients. 0 means no limit.");
  static final ConfigKey<Integer> MQTT_MAX_TOPIC_ALIASES =
      key(
          "mqtt.max_topic_aliases",
          integer(0, 64),
          10,
          "How many topic aliases an MQTT 5 client may use for its publishes. Set 0 for"
              + " [Paho](mqtt.md#restarts).");

  static final ConfigKey<Integer> REDIS_ACK_DEADLINE_MS =
      key(
          "redis.ack_deadline_ms",
          integer(10, 24 * HOUR_MS),
          HOUR_MS,
          "How long a stream entry, or a value moved by `BLMOVE`, may stay unacknowledged before it"
              + " is redelivered.");
  static final ConfigKey<Boolean> REDIS_EXACT =
      key(
          "redis.exact",
          truth(),
          true,
          "Makes `LMOVE` and its variants final, as in Redis. If false, the broker"
              + " [retries](redis.md#retries) a value that was moved to a new key and not"
              + " removed.");
  static final ConfigKey<Boolean> REDIS_DRAIN_ON_STOP =
      key(
          "redis.drain_on_stop",
          truth(),
          true,
          "Gives blocking moves and `XREADGROUP` no new jobs in a clean stop, so that busy workers"
              + " can finish.");
  static final ConfigKey<String> REDIS_MASTER_NAME =
      key(
          "redis.master_name",
          KeyType.word(),
          "mymaster",
          "The name under which Sentinel clients find the leader.");

  static final ConfigKey<String> CLUSTER_NODE =
      key(
          "cluster.node",
          node(),
          "",
          "This node's name in `cluster.nodes`. It must not change while the node has data. Without"
              + " a name, the broker runs standalone.");
  static final ConfigKey<List<NodeText>> CLUSTER_NODES =
      key(
          "cluster.nodes",
          nodes(),
          List.of(),
          "The names and peer addresses of the founding nodes, identical on each of them. Later"
              + " membership changes need no update here.");
  static final ConfigKey<HostPort> CLUSTER_ADVERTISE =
      key(
          "cluster.advertise",
          address(),
          new HostPort("", OptionalInt.empty()),
          "The address to which other nodes redirect clients while this node leads. It defaults to"
              + " this node's host in `cluster.nodes`, with `server.port`. If this address has a"
              + " port, the node also listens on that port. To listen on another one, set"
              + " `server.port` in the same [source](#sources), or use `advertise_port`.");
  static final ConfigKey<Integer> CLUSTER_ADVERTISE_PORT =
      key(
          "cluster.advertise_port",
          integer(0, 65_535),
          0,
          "The port to which clients are redirected, such as one that Docker maps to `server.port`."
              + " It never moves the listener. With 0, `cluster.advertise` decides.");
  static final ConfigKey<Boolean> CLUSTER_RELAY =
      key(
          "cluster.relay",
          truth(),
          true,
          "Makes followers relay clients to the leader. Otherwise they redirect HTTP clients, and"
              + " refuse MQTT and Redis clients.");
  static final ConfigKey<Integer> CLUSTER_ELECTION_TIMEOUT_MS =
      key(
          "cluster.election_timeout_ms",
          integer(100, 60_000),
          400,
          "A node starts an election after one to two times this long without hearing from the"
              + " leader. Raise it if networks or disks stall for longer.");
  static final ConfigKey<Long> CLUSTER_CATCH_UP_BYTES =
      key(
          "cluster.catch_up_bytes",
          number(0, 1L << 50),
          4L << 30,
          "The maximum log kept for absent nodes, also limited by disk space and to about 200,000"
              + " entries. A node that missed more copies the whole journal.");
  static final ConfigKey<Long> CLUSTER_MIN_FREE_BYTES =
      key(
          "cluster.min_free_bytes",
          number(0, 1L << 50),
          1L << 30,
          "A leader with less free disk space steps down. If a majority has less, publishers get"
              + " *storage full*.");
  static final ConfigKey<Integer> CLUSTER_WILL_GRACE_MS =
      key(
          "cluster.will_grace_ms",
          integer(0, HOUR_MS),
          10_000,
          "How long a new leader waits for MQTT clients to reconnect before it publishes their"
              + " wills.");
  static final ConfigKey<Path> CLUSTER_TLS_CA =
      key(
          "cluster.tls_ca",
          file(),
          Path.of(""),
          "A PEM file of authorities that sign only node certificates. If set, nodes use mutual TLS"
              + " with the first of `tls.certificates`, instead of `cluster.secret`.");
  static final ConfigKey<String> CLUSTER_SECRET =
      key(
          "cluster.secret",
          KeyType.tokenSecret(),
          "",
          "The [secret](cluster.md#the-nodes-secret) that all nodes prove to each other. It also"
              + " encrypts their traffic.");
  static final ConfigKey<String> CLUSTER_ACCEPTED_SECRET =
      key(
          "cluster.accepted_secret",
          KeyType.tokenSecret(),
          "",
          "Another secret that admits nodes, while a running cluster [gets a new"
              + " one](cluster.md#the-nodes-secret).");
  static final ConfigKey<Boolean> CLUSTER_ALLOW_UNAUTHENTICATED =
      key(
          "cluster.allow_unauthenticated_nodes",
          truth(),
          false,
          "Admits nodes without the secret, so anyone who reaches the nodes' port controls the"
              + " data. It has no effect with `cluster.tls_ca`.");

  static final ConfigKey<List<WebhookEntry>> CONNECTORS_WEBHOOKS =
      key(
          "connectors.webhooks",
          EntryFields.list(WebhookEntry.EXPECTED, WebhookEntry::of),
          List.of(),
          "HTTP endpoints that receive messages; see [Webhooks](connectors.md#webhooks).",
          "connectors.webhook");

  static final ConfigKey<List<BridgeEntry>> CONNECTORS_BRIDGES =
      key(
          "connectors.bridges",
          EntryFields.list(BridgeEntry.EXPECTED, BridgeEntry::of),
          List.of(),
          "Other brokers that exchange messages with this one; see"
              + " [Bridges](connectors.md#bridges).",
          "connectors.bridge");

  private ConfigKeys() {}

  /** Creates a key, and adds it to {@link #all}. */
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

  /** Returns the key for a path in a file: {@code server.port}, or its name without a table. */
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
