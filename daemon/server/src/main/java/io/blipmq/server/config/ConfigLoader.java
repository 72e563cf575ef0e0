package io.blipmq.server.config;

import static io.blipmq.server.config.ConfigKeys.*;

import io.blipmq.api.internal.HostPort;
import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.ClusterSecret;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.gateway.CipherSuites;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.Listener;
import io.blipmq.gateway.TlsConfig;
import io.blipmq.gateway.connection.auth.LoginPolicy;
import io.blipmq.gateway.connection.config.AddressRange;
import io.blipmq.gateway.connection.config.AllowedHosts;
import io.blipmq.gateway.connection.config.HttpConfig;
import io.blipmq.gateway.connection.config.Limits;
import io.blipmq.gateway.connection.config.MqttConfig;
import io.blipmq.gateway.connection.config.RedisConfig;
import io.blipmq.journal.CheckPolicy;
import io.blipmq.journal.JournalConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

// style: maps every key to its setting, so it grows with the table of keys
/** Merges the layers of configuration, and checks the rules that involve several keys. */
final class ConfigLoader {
  private static final long MIN_MEMORY = 1 << 20;

  /** The heap that is required for each connection, which really takes 2 to 10 KB. */
  private static final long CONNECTION_BYTES = 16 << 10;

  /** Enough for a handful of scrapers and probes. */
  private static final int STATUS_CONNECTIONS = 64;

  private static final Duration STATUS_DEADLINE = Duration.ofSeconds(10);

  /** The sources of settings; a later one overrides the earlier ones. */
  private final List<ConfigLayer> layers;

  private final List<String> problems;

  private final List<String> warnings;

  ConfigLoader(List<ConfigLayer> layers, List<String> problems, List<String> warnings) {
    this.warnings = warnings;
    this.layers = layers;
    this.problems = problems;
  }

  static ServerConfig load(
      Optional<Path> file, Map<String, String> environment, Map<String, String> options)
      throws ConfigException {
    List<String> problems = new ArrayList<>();
    List<String> warnings = new ArrayList<>();
    List<ConfigLayer> layers = new ArrayList<>();
    file.ifPresent(path -> layers.add(ConfigLayer.ofFile(path, problems)));
    layers.add(ConfigLayer.ofShortNames(environment, problems));
    layers.add(ConfigLayer.ofOwnNames(environment, problems, warnings));
    layers.add(ConfigLayer.ofOptions(options, problems));
    return new ConfigLoader(layers, problems, warnings).config();
  }

  ServerConfig config() throws ConfigException {
    checkMemoryLimit();
    checkBackoff();
    checkJournalLimit();
    certificateRulesKey().ifPresent(this::checkCertificateRules);
    get(CONNECTORS_WEBHOOKS).forEach(webhook -> webhook.warning().ifPresent(warnings::add));
    GatewayConfig gateway = gateway();
    ServerConfig.Metrics metrics =
        new ServerConfig.Metrics(
            get(METRICS_ENABLED) ? Optional.of(statusPages(gateway.http())) : Optional.empty(),
            get(METRICS_MAX_SUBSCRIPTIONS),
            get(METRICS_MAX_TOPICS));
    ApiKeys keys = keys();
    UserList users = userSources().read(problems);
    warnings.addAll(users.warnings());
    Path folder =
        get(WAL_ENABLED)
            ? PackagedJournal.find(get(WAL_DIRECTORY), warnings::add)
            : get(WAL_DIRECTORY);
    Optional<ClusterConfig> cluster = cluster(gateway, folder);
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
    return new ServerConfig(
        gateway,
        metrics,
        get(WAL_ENABLED) ? Optional.of(journal(folder)) : Optional.empty(),
        cluster,
        broker(),
        keys,
        users,
        get(ConfigKeys.AUTH_JWT),
        new ServerConfig.Console(
            get(CONSOLE_ENABLED), get(CONSOLE_READ_ONLY), get(CONSOLE_PAYLOADS)),
        new ServerConfig.Connectors(
            WebhookEntry.followingBroker(
                get(CONNECTORS_WEBHOOKS), origin(RETRY_BACKOFF_MAX_MS).isPresent()),
            get(CONNECTORS_BRIDGES)),
        millis(SHUTDOWN_TIMEOUT_MS),
        new ServerConfig.Log(get(LOG_LEVEL), get(LOG_FORMAT)),
        ConfigKeys.all().stream().map(this::inForce).toList(),
        List.copyOf(warnings));
  }

  private <T> SettingInForce inForce(ConfigKey<T> key) {
    return SettingInForce.of(key, setting(key));
  }

  /** A trusted proxy on 127.0.0.1 that connects to "localhost" may arrive from ::1 instead. */
  private List<AddressRange> trustedProxies(Listener own) {
    List<AddressRange> proxies = new ArrayList<>(get(ConfigKeys.TRUSTED_PROXIES));
    if (own.alsoIpv6Loopback()
        && proxies.stream().anyMatch(range -> range.contains(own.bind().getAddress()))) {
      proxies.add(AddressRange.parse("::1").orElseThrow());
    }
    return proxies;
  }

  private GatewayConfig gateway() {
    List<Listener> listeners = new ArrayList<>();
    get(LISTENERS).forEach(each -> listeners.add(listener(each)));
    InetSocketAddress main = address(SERVER_BIND_ADDR);
    boolean taken = listeners.stream().anyMatch(each -> each.coversIpv6Loopback(main.getPort()));
    Listener own =
        Listener.auto(main).withAlsoIpv6Loopback(setting(SERVER_BIND_ADDR).isEmpty() && !taken);
    listeners.addFirst(requiresTls() ? own.withEncryption(Listener.Encryption.TLS) : own);
    return new GatewayConfig(
            listeners,
            get(FANOUT_SHARDS),
            mostConnections(get(MAX_CONNECTIONS), Runtime.getRuntime().maxMemory()),
            millis(HELLO_TIMEOUT_MS),
            "BlipMQ " + ServerConfig.version(),
            Limits.of(
                    get(MAX_MESSAGE_SIZE_BYTES),
                    get(MAX_BATCH),
                    get(MAX_BATCH_BYTES),
                    millis(FLUSH_INTERVAL_MS),
                    get(CACHE_MESSAGES))
                .withMaxSubscriptions(get(ConfigKeys.MAX_SUBSCRIPTIONS)),
            http(),
            new MqttConfig(
                    get(MQTT_MAX_SESSIONS),
                    Duration.ofMillis(get(MQTT_MAX_SESSION_EXPIRY_MS)),
                    get(MQTT_MAX_QUEUED_MESSAGES),
                    get(CLUSTER_NODE).isEmpty() ? Duration.ZERO : millis(CLUSTER_WILL_GRACE_MS))
                .withQueueQos0(get(MQTT_QUEUE_QOS0_MESSAGES))
                .withPaceShared(get(ConfigKeys.MQTT_PACE_SHARED))
                .withStrictPacing(get(ConfigKeys.MQTT_STRICT_PACING))
                .withMaxTopicAliases(get(ConfigKeys.MQTT_MAX_TOPIC_ALIASES))
                .withMaxKeepAlive(millis(MQTT_MAX_KEEP_ALIVE_MS)),
            tls())
        .withTrustedProxies(trustedProxies(own))
        .withRelay(get(ConfigKeys.CLUSTER_RELAY))
        .withRedis(
            new RedisConfig(
                millis(ConfigKeys.REDIS_ACK_DEADLINE_MS),
                get(ConfigKeys.REDIS_EXACT),
                get(ConfigKeys.REDIS_MASTER_NAME),
                get(ConfigKeys.REDIS_DRAIN_ON_STOP)));
  }

  /** A client without TLS would skip the certificate that {@code tls.client_ca} demands. */
  private boolean requiresTls() {
    boolean demandsCertificates = path(TLS_CLIENT_CA).isPresent();
    if (demandsCertificates && setting(TLS_REQUIRED).isPresent() && !get(TLS_REQUIRED)) {
      problem(
          TLS_REQUIRED,
          "clients without TLS would skip tls.client_ca; set it to true, and give such clients"
              + " a [[listener]] of their own");
    }
    return demandsCertificates || get(TLS_REQUIRED);
  }

  /** Returns the configured connection limit, or a lower one if the heap is too small for it. */
  static int mostConnections(int configured, long heapBytes) {
    return (int) Math.min(configured, heapBytes / CONNECTION_BYTES);
  }

  /** Validates a configured listener, and converts it. Only one for all protocols detects TLS. */
  private Listener listener(ListenerText text) {
    CertificateFields certificates = text.certificates();
    certificates
        .problems(text, path(CLUSTER_TLS_CA))
        .forEach(each -> problem(LISTENERS, text.bind() + ": " + each));
    boolean keys = demandsLogin() && !text.anonymous();
    if (keys
        && !certificates.logsIn()
        && text.only().filter(each -> !each.showsKeys()).isPresent()) {
      problem(
          LISTENERS,
          text
              + ": "
              + text.protocol()
              + " clients cannot send an API key, but [auth] defines keys; set anonymous ="
              + " true if anyone who can reach this listener may publish and read");
    }
    if (text.ignoresUnknownLogins() && !text.anonymous()) {
      problem(
          LISTENERS,
          text.bind()
              + ": ignore_unknown_logins treats such clients as anonymous; set anonymous = true"
              + " too");
    }
    if (text.proxyProtocol() && get(ConfigKeys.TRUSTED_PROXIES).isEmpty()) {
      problem(
          LISTENERS,
          text.bind()
              + ": proxy_protocol accepts trusted proxies only; set server.trusted_proxies");
    }
    InetSocketAddress address =
        resolve(LISTENERS, text.bind().host(), text.bind().port().orElse(0), keys);
    Listener listener =
        text.only().isPresent() ? Listener.fixed(address, text.protocol()) : Listener.auto(address);
    listener = certificates.demanded().map(listener::withClients).orElse(listener);
    return (text.tls() ? listener.withEncryption(Listener.Encryption.TLS) : listener)
        .withAnonymous(text.anonymous())
        .withIgnoresUnknownLogins(text.ignoresUnknownLogins())
        .withProxyProtocol(text.proxyProtocol());
  }

  private HttpConfig http() {
    return new HttpConfig(
        get(HTTP_ALLOWED_ORIGINS),
        new AllowedHosts(get(HTTP_ALLOWED_HOSTS)),
        get(HTTP_MAX_BODY_BYTES),
        get(HTTP_MAX_BUFFERED_BYTES),
        get(HTTP_MAX_CONSUMERS),
        millis(HTTP_MAX_WAIT_MS),
        millis(HTTP_REQUEST_TIMEOUT_MS),
        millis(HTTP_IDLE_TIMEOUT_MS),
        millis(HTTP_HEARTBEAT_MS));
  }

  private Optional<TlsConfig> tls() {
    List<Path> certificates = get(TLS_CERTIFICATES);
    List<Path> keys = get(TLS_KEYS);
    Optional<Path> ca = path(TLS_CLIENT_CA);
    ca.flatMap(clients -> CertificateFields.sharedAuthority(clients, path(CLUSTER_TLS_CA)))
        .ifPresent(text -> problem(TLS_CLIENT_CA, text));
    List<String> ciphers = List.of();
    try {
      ciphers = CipherSuites.resolve(get(TLS_CIPHERS));
    } catch (IllegalArgumentException e) {
      problem(TLS_CIPHERS, String.valueOf(e.getMessage()));
    }
    return certificates.isEmpty() && keys.isEmpty() && ca.isEmpty() && ciphers.isEmpty()
        ? Optional.empty()
        : Optional.of(new TlsConfig(certificates, keys, ca, ciphers));
  }

  private GatewayConfig statusPages(HttpConfig http) {
    InetSocketAddress address = address(METRICS_BIND_ADDR);
    return GatewayConfig.on(address)
        .withEventLoops(1)
        .withMaxConnections(STATUS_CONNECTIONS)
        .withHelloDeadline(STATUS_DEADLINE)
        .withHttp(
            http.withTimes(http.maxWait(), STATUS_DEADLINE, STATUS_DEADLINE, http.heartbeat())
                // Allow any Host on a public address: Prometheus uses whatever name it was given.
                .withAllowedHosts(
                    address.getAddress().isLoopbackAddress()
                        ? get(HTTP_ALLOWED_HOSTS)
                        : List.of("*")));
  }

  private JournalConfig journal(Path folder) {
    return JournalConfig.of(folder, get(FSYNC_POLICY))
        .withSegmentBytes(get(SEGMENT_SIZE_BYTES))
        .withMaxBytes(
            origin(WAL_MAX_BYTES).isPresent()
                ? get(WAL_MAX_BYTES)
                : JournalConfig.defaultMaxBytes(folder, get(SEGMENT_SIZE_BYTES)))
        .withHistoryPercent(get(HISTORY_PERCENT))
        .withCheck(
            new CheckPolicy(Duration.ofMillis(get(CHECK_INTERVAL_MS)), get(CHECK_BYTES_PER_SECOND)))
        .withRecovery(get(RECOVERY));
  }

  private Optional<ClusterConfig> cluster(GatewayConfig gateway, Path folder) {
    String name = get(CLUSTER_NODE);
    List<NodeText> nodes = get(CLUSTER_NODES);
    if (name.isEmpty()) {
      if (!nodes.isEmpty()) {
        problem(CLUSTER_NODES, "set cluster.node too, to identify this node");
      }
      return Optional.empty();
    }
    Optional<NodeText> own = nodes.stream().filter(each -> each.name().equals(name)).findFirst();
    if (own.isEmpty()) {
      problem(CLUSTER_NODE, name + " is not one of cluster.nodes, which has " + nodes);
      return Optional.empty();
    }
    ClusterSecret secret = clusterSecret();
    checkNodes(nodes, own.get(), secret);
    if (!get(WAL_ENABLED)) {
      problem(WAL_ENABLED, "a cluster node requires a journal; set it to true");
    }
    return Optional.of(
        new ClusterConfig(
            name,
            nodes.stream().map(NodeText::member).toList(),
            advertised(own.get(), gateway).toString(),
            folder.resolve("raft"),
            millis(CLUSTER_ELECTION_TIMEOUT_MS),
            get(CLUSTER_CATCH_UP_BYTES),
            get(CLUSTER_MIN_FREE_BYTES),
            nodeTls(),
            secret));
  }

  private ClusterSecret clusterSecret() {
    for (ConfigKey<String> key : List.of(CLUSTER_SECRET, CLUSTER_ACCEPTED_SECRET)) {
      String text = get(key);
      if (!text.isEmpty() && path(CLUSTER_TLS_CA).isPresent()) {
        problem(key, "with cluster.tls_ca, nodes show certificates instead; keep one of the two");
      }
      if (!text.isEmpty()
          && (text.equals(get(AUTH_TOKEN_SECRET))
              || get(ALLOWED_API_KEYS).stream().map(ApiKeys::stripped).anyMatch(text::equals)
              || get(AUTH_KEYS).stream().anyMatch(entry -> text.equals(entry.key())))) {
        problem(key, "it is also an API key or auth.token_secret; use another random text");
      }
      if (get(ConfigKeys.AUTH_JWT).stream()
          .flatMap(table -> table.issuer().secrets().stream())
          .anyMatch(secret -> secret.text().equals(text))) {
        problem(key, "it is also a secret of auth.jwt; use another random text");
      }
    }
    return new ClusterSecret(
        Optional.of(get(CLUSTER_SECRET)).filter(text -> !text.isEmpty()),
        Optional.of(get(CLUSTER_ACCEPTED_SECRET)).filter(text -> !text.isEmpty()),
        get(CLUSTER_ALLOW_UNAUTHENTICATED));
  }

  private void checkNodes(List<NodeText> nodes, NodeText own, ClusterSecret secret) {
    if (nodes.stream().map(NodeText::name).distinct().count() < nodes.size()
        || nodes.stream().map(NodeText::address).distinct().count() < nodes.size()) {
      problem(CLUSTER_NODES, "two nodes have the same name or the same address: " + nodes);
    }
    if (path(CLUSTER_TLS_CA).isEmpty() && !secret.isRequired()) {
      if (demandsLogin()
          && !get(CLUSTER_ALLOW_UNAUTHENTICATED)
          && !isLoopback(own.address().host())) {
        problem(
            CLUSTER_NODES,
            "anyone who reaches "
                + own.address()
                + " would control all messages without a login; add secret = \"PASTE-THE-SECRET\""
                + " to [cluster] on every node, with the output of: openssl rand -hex 32. While"
                + " other nodes run without it, add allow_unauthenticated_nodes = true instead");
      }
      nodes.stream()
          .filter(each -> each.member().isPublic())
          .forEach(each ->
              problem(
                  CLUSTER_NODES,
                  each
                      + " is a public address, and anyone who can reach it has full access to the"
                      + " data; use private addresses, or set cluster.secret or cluster.tls_ca"));
    }
  }

  private HostPort advertised(NodeText own, GatewayConfig gateway) {
    HostPort set = get(CLUSTER_ADVERTISE);
    InetSocketAddress listens = gateway.address();
    if (listens.getPort() == 0) {
      problem(SERVER_PORT, "the other nodes redirect clients here; use a fixed port, not 0");
    }
    int mapped = get(ConfigKeys.CLUSTER_ADVERTISE_PORT);
    OptionalInt port = OptionalInt.of(mapped > 0 ? mapped : set.port().orElse(listens.getPort()));
    if (!set.host().isEmpty()) {
      return new HostPort(set.host(), port);
    }
    HostPort derived = new HostPort(own.address().host(), port);
    if (listens.getAddress().isLoopbackAddress() && !isLoopback(derived.host())) {
      problem(
          SERVER_BIND_ADDR,
          ("clients would be sent to %s, but this node listens only on %s; listen on"
                  + " 0.0.0.0, or set cluster.advertise")
              .formatted(derived, listens.getAddress().getHostAddress()));
    }
    return derived;
  }

  private static boolean isLoopback(String host) {
    try {
      return InetAddress.getByName(host).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return false;
    }
  }

  private Optional<ClusterConfig.Tls> nodeTls() {
    Path authority = get(CLUSTER_TLS_CA);
    if (authority.toString().isEmpty()) {
      return Optional.empty();
    }
    if (get(TLS_CERTIFICATES).isEmpty() || get(TLS_KEYS).isEmpty()) {
      problem(CLUSTER_TLS_CA, "nodes need a certificate; set tls.certificates and tls.keys");
      return Optional.empty();
    }
    return Optional.of(
        new ClusterConfig.Tls(
            get(TLS_CERTIFICATES).getFirst(), get(TLS_KEYS).getFirst(), authority));
  }

  private BrokerConfig broker() {
    long limit = get(MEMORY_LIMIT_BYTES);
    long half = Math.max(MIN_MEMORY, Runtime.getRuntime().maxMemory() / 2);
    BrokerConfig config =
        new BrokerConfig(
                new SubscriptionSettings(
                    get(SUBSCRIBER_CAPACITY),
                    get(OVERFLOW_POLICY),
                    millis(ACK_DEADLINE_MS),
                    setting(MAX_RETRIES).isPresent()
                        ? get(MAX_RETRIES)
                        : SubscriptionSettings.DEFAULT_RETRIES,
                    millis(RETRY_BACKOFF_MS),
                    millis(RETRY_BACKOFF_MAX_MS),
                    get(DEAD_LETTERS) == DeadLetterPolicy.TOPIC,
                    get(ConfigKeys.MAX_LOST_WORKERS),
                    get(ConfigKeys.NEW_GROUPS_START) == GroupStart.LATEST,
                    get(ConfigKeys.RECORD_QOS0_OFFSETS)),
                get(ConfigKeys.HISTORY_IN_MEMORY) ? get(TOPIC_CAPACITY) : BrokerConfig.NO_HISTORY,
                Duration.ofMillis(get(HISTORY_AGE_MS)),
                get(MAX_DEAD_LETTERS),
                Duration.ofMillis(get(DEFAULT_TTL_MS)),
                Duration.ofMillis(get(DEDUP_WINDOW_MS)),
                get(MAX_MESSAGE_SIZE_BYTES),
                limit == 0 ? half : limit,
                get(AUTO_CREATE_TOPICS))
            .withHistoryBytes(get(ConfigKeys.HISTORY_BYTES))
            .withEvictUnreadTopics(get(ConfigKeys.EVICT_UNREAD_TOPICS));
    return limit == 0 ? config.withRoomForRetained() : config;
  }

  private ApiKeys keys() {
    List<String> full = get(ALLOWED_API_KEYS).stream().map(ApiKeys::stripped).toList();
    for (KeyEntry entry : get(AUTH_KEYS)) {
      if (full.contains(entry.key())) {
        problem(
            AUTH_KEYS,
            entry
                + ": its key is also in allowed_api_keys, which permits everything; remove it"
                + " from one of the two");
      }
    }
    if (userSources().aclFile().isPresent()
        && get(AUTH_KEYS).stream().anyMatch(KeyEntry::anonymous)) {
      problem(
          AUTH_ACL_FILE,
          "this file and an entry of auth.keys both define what anonymous clients may"
              + " do; remove that entry");
    }
    String secret = get(ConfigKeys.AUTH_TOKEN_SECRET);
    boolean otherLogins = hasUsersOrIssuers() || hasCertificateLogins();
    var keys = new ApiKeys(full, get(AUTH_KEYS), otherLogins, secret);
    if (!secret.isEmpty() && keys.find(secret).isPresent()) {
      problem(ConfigKeys.AUTH_TOKEN_SECRET, "it is also an API key; use another random text");
    }
    if (get(ConfigKeys.AUTH_JWT).stream()
        .flatMap(table -> table.issuer().secrets().stream())
        .anyMatch(one -> one.text().equals(secret) || keys.find(one.text()).isPresent())) {
      problem(
          ConfigKeys.AUTH_JWT,
          "a secret is also an API key or auth.token_secret; use another random text");
    }
    return keys;
  }

  private UserList.Sources userSources() {
    return new UserList.Sources(
        get(AUTH_USERS),
        path(AUTH_PASSWORD_FILE),
        path(AUTH_ACL_FILE),
        hasCertificateLogins(),
        certificateRulesKey()
            .map(any ->
                User.Rules.of(get(AUTH_CERTIFICATE_PUBLISH), get(AUTH_CERTIFICATE_SUBSCRIBE))
                    .withGroups(
                        get(ConfigKeys.AUTH_CERTIFICATE_GROUPS).stream()
                            .map(GroupRule::new)
                            .toList())),
        new LoginPolicy(
            get(ConfigKeys.AUTH_CERTIFICATE_MESSAGES),
            get(ConfigKeys.AUTH_CERTIFICATE_BYTES),
            get(ConfigKeys.AUTH_CERTIFICATE_CONNECTIONS),
            get(ConfigKeys.AUTH_CERTIFICATE_SENDER)));
  }

  private boolean hasCertificateLogins() {
    return get(LISTENERS).stream().anyMatch(each -> each.certificates().logsIn());
  }

  /** Returns a key of [auth.certificate] that is set. */
  private Optional<ConfigKey<List<String>>> certificateRulesKey() {
    return Stream.of(
            AUTH_CERTIFICATE_PUBLISH,
            AUTH_CERTIFICATE_SUBSCRIBE,
            ConfigKeys.AUTH_CERTIFICATE_GROUPS)
        .filter(key -> setting(key).isPresent())
        .findFirst();
  }

  private void checkCertificateRules(ConfigKey<?> key) {
    if (!hasCertificateLogins()) {
      problem(key, "no listener has certificate_login; set it, or remove this table");
    }
    if (path(AUTH_ACL_FILE).isPresent()) {
      problem(key, "this table and auth.acl_file both define what certificates permit; keep one");
    }
  }

  /** A login by certificate closes the other listeners, as a key or a user does. */
  private boolean demandsLogin() {
    return demandsKeys() || hasCertificateLogins();
  }

  private Optional<Path> path(ConfigKey<Path> key) {
    return Optional.of(get(key)).filter(path -> !path.toString().isEmpty());
  }

  private boolean demandsKeys() {
    return !get(ALLOWED_API_KEYS).isEmpty()
        || hasUsersOrIssuers()
        || get(AUTH_KEYS).stream().anyMatch(entry -> !entry.anonymous());
  }

  private boolean hasUsersOrIssuers() {
    return userSources().demandLogin() || !get(ConfigKeys.AUTH_JWT).isEmpty();
  }

  private void checkMemoryLimit() {
    long limit = get(MEMORY_LIMIT_BYTES);
    if (limit != 0 && limit < MIN_MEMORY) {
      problem(
          MEMORY_LIMIT_BYTES,
          "expected 0 or an integer from " + MIN_MEMORY + ", got the number " + limit);
    }
  }

  private void checkBackoff() {
    int first = get(RETRY_BACKOFF_MS);
    int most = get(RETRY_BACKOFF_MAX_MS);
    if (most < first) {
      ConfigKey<?> blamed =
          origin(RETRY_BACKOFF_MAX_MS).isPresent() ? RETRY_BACKOFF_MAX_MS : RETRY_BACKOFF_MS;
      problem(
          blamed,
          "expected retry_backoff_max_ms (%d) to be no less than retry_backoff_ms (%d)"
              .formatted(most, first));
    }
  }

  private void checkJournalLimit() {
    long limit = get(WAL_MAX_BYTES);
    long least = (long) JournalConfig.MIN_SEGMENTS * get(SEGMENT_SIZE_BYTES);
    if (limit != 0 && limit < least) {
      problem(
          origin(WAL_MAX_BYTES).isPresent() ? WAL_MAX_BYTES : SEGMENT_SIZE_BYTES,
          "expected max_bytes to be 0 or no less than %d, %d segments of segment_size_bytes (%d); got %d"
              .formatted(least, JournalConfig.MIN_SEGMENTS, get(SEGMENT_SIZE_BYTES), limit));
    }
  }

  /** Resolves the host once, so that the address that is checked is also the one that is bound. */
  private InetSocketAddress address(ConfigKey<HostPort> key) {
    // The status pages need no login, so certificates are no reason to let them be public.
    boolean guarded = key.equals(METRICS_BIND_ADDR) ? demandsKeys() : demandsLogin();
    return resolve(key, get(key).host(), get(ConfigKeys.portOf(key)), guarded);
  }

  private InetSocketAddress resolve(ConfigKey<?> key, String host, int port, boolean keys) {
    try {
      InetAddress address = InetAddress.getByName(host);
      if (!address.isLoopbackAddress() && !keys) {
        checkPublic(key, host);
      }
      return new InetSocketAddress(address, port);
    } catch (UnknownHostException e) {
      problem(key, "cannot resolve the host " + host + "; expected " + key.type().expected());
      return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }
  }

  private void checkPublic(ConfigKey<?> key, String host) {
    if (!get(ALLOW_PUBLIC_WITHOUT_KEYS)) {
      problem(
          key,
          "%s is not loopback, and without API keys anyone who reaches it may publish and read;"
                  .formatted(host)
              + " set auth.allowed_api_keys or [[auth.key]], listen on 127.0.0.1, or set"
              + " server.allow_public_without_keys = true if that is intended");
    }
  }

  private void problem(ConfigKey<?> key, String what) {
    problems.add(origin(key).orElse("default") + ": " + key.path() + ": " + what);
  }

  private <T> Optional<String> origin(ConfigKey<T> key) {
    return setting(key).map(Setting::origin);
  }

  private Duration millis(ConfigKey<Integer> key) {
    return Duration.ofMillis(get(key));
  }

  private <T> T get(ConfigKey<T> key) {
    return setting(key).map(Setting::value).orElse(key.defaultValue());
  }

  private <T> Optional<Setting<T>> setting(ConfigKey<T> key) {
    Optional<Setting<T>> found = Optional.empty();
    for (ConfigLayer layer : layers) {
      Optional<Setting<T>> here = layer.get(key);
      found = here.isPresent() ? here : found;
    }
    return found;
  }
}
