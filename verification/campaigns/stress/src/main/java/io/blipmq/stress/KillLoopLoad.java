package io.blipmq.stress;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Delivery;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicStats;
import io.blipmq.testkit.Ending;
import io.blipmq.testkit.Promises;
import io.blipmq.testkit.TopicLife;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The load of a {@link KillLoop}. Publishers outlive the kills, and resend unconfirmed messages.
 * The consumers of several groups start anew with each broker. Another client creates and deletes
 * topics.
 */
final class KillLoopLoad implements AutoCloseable {
  static final String[] TOPICS = {"orders", "area/north", "area/south", "parts"};
  private static final String BRIEF = "brief-";
  private static final int PUBLISHERS = 4;
  private static final int DRAIN_ATTEMPTS = 3;
  private static final Duration QUIET = Duration.ofSeconds(2);

  /** How long to wait for missing messages; below the ack deadline, which would hide a lost one. */
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  /** The reconnect limit of publishers. Consumers end with the broker's process instead. */
  private static final Duration RECONNECTS = Duration.ofMinutes(5);

  private final Function<Duration, BlipMQ> broker;
  private final Promises promises;
  private final Random random;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final List<KillLoopPublisher> publishers = new ArrayList<>();
  private final List<KillLoopGroup> groups = new ArrayList<>();
  private final KillLoopLetters letters = new KillLoopLetters(this);
  private final List<BlipMQ> clients = new ArrayList<>();
  private final List<Future<?>> consumers = new ArrayList<>();
  private final Queue<TopicLife> deletions = new ConcurrentLinkedQueue<>();
  private final AtomicReference<Optional<Throwable>> failure =
      new AtomicReference<>(Optional.empty());

  /** Names of topics, and of groups of {@code orders}, whose deletion was answered. */
  private final Set<String> deletedNames = ConcurrentHashMap.newKeySet();

  /** Publishers hold the read lock; the write lock pauses them. */
  private final ReadWriteLock publishing = new ReentrantReadWriteLock(true);

  private final boolean cluster;
  private volatile boolean delays = true;
  private volatile boolean alive;
  private volatile boolean drainsGroups;
  private volatile long lastDrainedNanos;
  private int temporary;
  private final AtomicInteger deleted = new AtomicInteger();

  /**
   * Creates a load.
   *
   * @param broker creates a client that reconnects for the given time
   * @param cluster whether the load is for three nodes. They get less, because they share the
   *     machine, and may hold an election or have full disks at any time.
   */
  KillLoopLoad(Function<Duration, BlipMQ> broker, Promises promises, long seed, boolean cluster) {
    this.cluster = cluster;
    this.broker = broker;
    this.promises = promises;
    random = new Random(seed + 1);
    groups.add(new KillLoopGroup(this, "orders", "red"));
    groups.add(new KillLoopGroup(this, "orders", "blue"));
    groups.add(new KillLoopGroup(this, "area/+", "all"));
    groups.add(new KillLoopGroup(this, "parts", "red"));
    groups.add(new KillLoopGroup(this, "temporary/#", "all"));
    groups.add(new KillLoopGroup(this, "$dlq/#", KillLoopGroup.UNDERTAKER));
  }

  Promises promises() {
    return promises;
  }

  /** Whether the broker is running and should be kept busy. */
  boolean alive() {
    return alive;
  }

  boolean drainsGroups() {
    return drainsGroups;
  }

  boolean isForCluster() {
    return cluster;
  }

  /** Sets whether some of the following messages are delayed. */
  void delayMessages(boolean on) {
    delays = on;
  }

  boolean delaysMessages() {
    return delays;
  }

  /** Runs a step of a publisher; waits while publishers are paused. */
  void asPublisher(Runnable step) {
    publishing.readLock().lock();
    try {
      step.run();
    } finally {
      publishing.readLock().unlock();
    }
  }

  /** Runs work while the publishers are paused. */
  void withoutPublishers(Runnable work) {
    publishing.writeLock().lock();
    try {
      work.run();
    } finally {
      publishing.writeLock().unlock();
    }
  }

  List<KillLoopGroup> groups() {
    return groups;
  }

  /** Runs work in the background; an exception from it fails the loop. */
  Future<?> start(Runnable work) {
    return threads.submit(() -> {
      try {
        work.run();
      } catch (RuntimeException | AssertionError e) {
        failure.compareAndSet(Optional.empty(), Optional.of(e));
      }
    });
  }

  /** Throws if something has failed. */
  void check() {
    failure
        .get()
        .ifPresent(cause -> {
          throw new AssertionError(cause.getMessage(), cause);
        });
  }

  /** Creates the topics and groups, and starts the publishers. Called once. */
  void begin() {
    try (BlipMQ client = broker.apply(RECONNECTS)) {
      client.topics().create("parts", io.blipmq.api.TopicOptions.defaults().withPartitions(3));
      for (KillLoopGroup group : groups) {
        group.make(client);
      }
      letters.make(client);
    }
    for (int i = 0; i < PUBLISHERS; i++) {
      var publisher =
          new KillLoopPublisher(this, broker.apply(RECONNECTS), new Random(random.nextLong()));
      publishers.add(publisher);
      var _ = start(publisher::run);
    }
  }

  /** Starts the consumers for a newly started broker. */
  void join() {
    Iterator<BlipMQ> next = connect(groups.stream().mapToInt(KillLoopGroup::members).sum() + 1);
    for (KillLoopGroup group : groups) {
      for (int i = 0; i < group.members(); i++) {
        BlipMQ client = next.next();
        Random own = new Random(random.nextLong());
        consumers.add(start(() -> group.consume(client, own)));
      }
    }
    BlipMQ client = next.next();
    checkGone(client);
    consumers.add(start(() -> makeAndDelete(client)));
    consumers.add(start(() -> letters.run(client)));
  }

  /** Opens clients that do not reconnect, and so all end with the current broker process. */
  private Iterator<BlipMQ> connect(int count) {
    Stream.generate(() -> CompletableFuture.supplyAsync(() -> broker.apply(Duration.ZERO), threads))
        .limit(count)
        .toList()
        .forEach(client -> clients.add(client.join()));
    alive = isConnected();
    return clients.iterator();
  }

  private boolean isConnected() {
    try {
      clients.forEach(client -> client.topics().list());
      return true;
    } catch (BlipException e) {
      expectDeath(e);
      return false;
    }
  }

  /** Starts new consumers if the last ones are gone, as after a change of the cluster's leader. */
  void rejoin() {
    while (!alive || !isConnected()) {
      brokerDied();
      try {
        join();
      } catch (BlipException | CompletionException e) {
        expectDeath(e);
      }
    }
  }

  /** Checks that no topic or group that was deleted before the kill has come back. */
  private void checkGone(BlipMQ client) {
    for (TopicStats topic : client.topics().list()) {
      // Delete temporary groups that outlived the kill, or they would keep the journal full.
      topic.subscriptions().stream()
          .map(SubscriptionStats::name)
          .filter(name -> name.startsWith(BRIEF) && !deletedNames.contains(name))
          .forEach(name -> client.topics().deleteGroup(topic.name(), name));
      List<String> names = new ArrayList<>(List.of(topic.name()));
      topic.subscriptions().forEach(group -> names.add(group.name()));
      names.retainAll(deletedNames);
      if (!names.isEmpty()) {
        throw new AssertionError("deleted, and back after a kill: " + names);
      }
    }
  }

  /** Closes the consumers after the broker has died. */
  void brokerDied() {
    alive = false;
    clients.forEach(BlipMQ::close);
    clients.clear();
    waitForConsumers();
    TopicLife gone = deletions.poll();
    while (gone != null) {
      promises.deletionRecorded(gone);
      gone = deletions.poll();
    }
    promises.ended(Ending.PROCESS);
  }

  private void waitForConsumers() {
    for (Future<?> consumer : consumers) {
      try {
        consumer.get();
      } catch (java.util.concurrent.ExecutionException | InterruptedException e) {
        throw new AssertionError(e);
      }
    }
    consumers.clear();
  }

  /** Repeatedly creates a topic, publishes to it and deletes it. */
  private void makeAndDelete(BlipMQ client) {
    try {
      while (alive) {
        unlessFull(() -> makeAndDeleteOne(client));
      }
    } catch (BlipException | CompletionException e) {
      expectDeath(e);
    }
  }

  /**
   * Runs a step; false, after a pause, if the journal refused it. The journal does fill up: a
   * broker frees space once a second, and most are killed before that.
   */
  boolean unlessFull(Runnable step) {
    try {
      step.run();
      return true;
    } catch (BlipException | CompletionException e) {
      if (!(cause(e) instanceof BlipException.StorageFull)) {
        throw e;
      }
      pause(50);
      return false;
    }
  }

  private void makeAndDeleteOne(BlipMQ client) {
    String topic = "temporary/" + temporary++;
    String group = BRIEF + temporary;
    client.subscribe("orders", SubscribeOptions.group(group)).close();
    client.topics().deleteGroup("orders", group);
    deletedNames.add(group);
    promises.topicMade(topic, Long.MAX_VALUE);
    client.topics().create(topic, io.blipmq.api.TopicOptions.defaults());
    for (int i = 0; i < 10; i++) {
      KillLoopPublisher.publish(this, client, topic, random).join();
    }
    pause(30);
    TopicLife life = promises.topicDeleted(topic);
    client.topics().delete(topic);
    deletedNames.add(topic);
    deletions.add(life);
    deleted.incrementAndGet();
    pause(50);
  }

  /** Accepts an error only if the broker is being killed, or has no space. */
  void expectDeath(RuntimeException e) {
    Throwable cause = cause(e);
    boolean right =
        cause instanceof BlipException.Closed
            || cause instanceof BlipException.Disconnected
            || (cluster && cause instanceof BlipException.StorageFull);
    if (!right) {
      throw e;
    }
  }

  private static Throwable cause(RuntimeException e) {
    Throwable cause = e.getCause();
    return cause == null ? e : cause;
  }

  void pause(int millis) {
    long until = System.nanoTime() + millis * 1_000_000L;
    while (until - System.nanoTime() > 0) {
      LockSupport.parkNanos(until - System.nanoTime());
    }
  }

  /** Pauses the publishers and drains all groups. Throws if a message is still missing. */
  void drain() {
    drainsGroups = true;
    withoutPublishers(() -> {
      publishers.forEach(KillLoopPublisher::awaitAnswers);
      for (int attempt = 1; ; attempt++) {
        boolean stayedConnected = takeAll();
        check();
        Optional<AssertionError> owed = owed();
        if (owed.isEmpty()) {
          return;
        }
        // Only after an election: new consumers would hide that the old ones were never woken.
        if (stayedConnected || attempt == DRAIN_ATTEMPTS) {
          throw owed.get();
        }
        System.out.println("draining again: " + owed.get().getMessage());
      }
    });
    drainsGroups = false;
  }

  /** Waits until no number is missing, and fails once their count has stopped falling. */
  void awaitNone(String what, Supplier<BitSet> missing) {
    int least = Integer.MAX_VALUE;
    long progressNanos = System.nanoTime();
    for (BitSet left = missing.get(); !left.isEmpty(); left = missing.get()) {
      check();
      if (left.cardinality() < least) {
        least = left.cardinality();
        progressNanos = System.nanoTime();
      } else if (System.nanoTime() - progressNanos
          > KillLoopJobs.DEADLINE.multipliedBy(4).toNanos()) {
        throw new AssertionError(what + ": " + left);
      }
      pause(50);
    }
  }

  private Optional<AssertionError> owed() {
    try {
      promises.checkNothingOwed();
      letters.checkNothingOwed();
      return Optional.empty();
    } catch (AssertionError owed) {
      return Optional.of(owed);
    }
  }

  /** Whether a consumer that drains should go on: silence may be only a slow disk. */
  boolean expectsMoreAfter(List<Delivery> batch) {
    if (!batch.isEmpty()) {
      lastDrainedNanos = System.nanoTime();
      return true;
    }
    return System.nanoTime() - lastDrainedNanos < PATIENCE.toNanos() && owed().isPresent();
  }

  /** Returns whether the consumers kept their connections. */
  private boolean takeAll() {
    brokerDied();
    lastDrainedNanos = System.nanoTime();
    Iterator<BlipMQ> next = connect(groups.size() + 1);
    for (KillLoopGroup group : groups) {
      BlipMQ client = next.next();
      consumers.add(start(() -> group.drain(client, QUIET)));
    }
    BlipMQ client = next.next();
    try {
      checkGone(client);
    } catch (BlipException e) {
      expectDeath(e);
    }
    consumers.add(start(() -> letters.drain(client, QUIET)));
    waitForConsumers();
    boolean connected = isConnected();
    if (!cluster && !connected) {
      throw new AssertionError("a broker that was not killed has closed a connection");
    }
    brokerDied();
    return connected;
  }

  String summary() {
    long confirmed = publishers.stream().mapToLong(KillLoopPublisher::confirmed).sum();
    long refused = publishers.stream().mapToLong(KillLoopPublisher::refused).sum();
    long delivered = groups.stream().mapToLong(KillLoopGroup::delivered).sum();
    long recorded = groups.stream().mapToLong(KillLoopGroup::recorded).sum();
    return ("%,d confirmed, %,d refused, %,d delivered, %,d settled, %,d topics deleted,"
            + " %,d dead letters sent back")
        .formatted(confirmed, refused, delivered, recorded, deleted.get(), letters.resent());
  }

  @Override
  public void close() {
    alive = false;
    publishers.forEach(KillLoopPublisher::close);
    clients.forEach(BlipMQ::close);
    threads.shutdownNow();
  }
}
