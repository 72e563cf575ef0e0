package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.Lease;
import io.blipmq.core.delivery.LeaseClaim;
import io.blipmq.core.delivery.Leases;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.Serials;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.table.Table;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Issues and checks the {@link Receipt}s between one start of a broker and its end (a <i>run</i>).
 * Any thread.
 *
 * <p>A receipt is signed with a secret that the journal keeps. So nobody can guess one, and a later
 * run or another leader accepts it without having stored it. Each request owns its leases under a
 * number whose high half identifies the run, and rises by one after every 2³¹ requests.
 */
public final class Receipts {
  private static final String TABLE = "receipts";
  private static final String SECRET = "secret";
  private static final int SECRET_BYTES = 32;
  private static final String ALGORITHM = "HmacSHA256";

  /** Marks the owners whose receipts have a digest. Release 1.0.0 counted requests from 1. */
  private static final long DIGESTED = 1L << 31;

  /**
   * The receipts of a request that need the worker's attention.
   *
   * @param unknown the receipts for which nothing was done
   * @param late the receipts whose messages had returned to their group
   * @param canceled the receipts that were extended, but whose workers should stop
   */
  public record Result(List<Receipt> unknown, List<Receipt> late, List<Receipt> canceled) {}

  private record Delivery(long owner, int topic, int partition, long offset) {}

  private final int maxOwners;
  private final RandomGenerator random;
  private final int run;
  private final AtomicLong requests = new AtomicLong();
  private final AtomicInteger owners = new AtomicInteger();
  private final Leases.Terms terms =
      new Leases.Terms(LeaseHolders.HTTP, Duration.ZERO, this::revoked);

  /** The latest deliveries that went back to their group, the oldest first. Guarded by itself. */
  private final SequencedSet<Delivery> returned = new LinkedHashSet<>();

  /** Null until the first receipt; guarded by this object. */
  @GuardedBy("this")
  private @Nullable Mac mac;

  /** Creates an instance that lets up to {@code maxOwners} requests have unsettled messages. */
  public Receipts(int maxOwners) {
    this(maxOwners, new SecureRandom());
  }

  /** Creates an instance for a simulation, whose secret and owners follow from {@code random}. */
  public Receipts(int maxOwners, RandomGenerator random) {
    this.maxOwners = maxOwners;
    this.random = random;
    this.run = random.nextInt();
  }

  /** Reads the secret, or creates it. */
  synchronized void open(Registry registry) {
    if (mac != null) {
      return;
    }
    Table table = registry.tables().table(TABLE);
    Message secret = table.get(SECRET);
    if (secret == null) {
      byte[] bytes = new byte[SECRET_BYTES];
      random.nextBytes(bytes);
      secret = Message.of(bytes);
      // Workers must be able to drain a broker whose memory or disk is full. If the journal loses
      // the secret, the next run knows no receipt of this one and delivers the messages again.
      table.putBack(SECRET, secret, Table.NOBODY);
    }
    try {
      mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(secret.payload(), ALGORITHM));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java runtime has " + ALGORITHM, e);
    }
  }

  Leases leases(Registry registry, Subscription group) {
    return GroupAccess.leases(registry, group, terms);
  }

  // ---- owners

  /** Throws if the maximum number of requests already have unsettled messages. */
  void refuseIfFull() {
    if (owners.get() >= maxOwners) {
      throw new BlipException.QueueFull(
          "more than "
              + maxOwners
              + " requests have unsettled messages; acknowledge some, or raise http.max_consumers");
    }
  }

  /** Updates the count of requests with leases: 1 for a new one, -1 for one that has none left. */
  void countOwners(int change) {
    owners.addAndGet(change);
  }

  String newOwner() {
    long request = requests.incrementAndGet();
    return name(((run + request / DIGESTED) << Integer.SIZE) | DIGESTED | (request % DIGESTED));
  }

  static String name(long owner) {
    return HexFormat.of().toHexDigits(owner);
  }

  private static long number(Lease lease) {
    return HexFormat.fromHexDigitsToLong(lease.owner());
  }

  boolean isOfEarlierRun(Receipt receipt) {
    int sinceStart = (int) (receipt.owner() >>> Integer.SIZE) - run;
    return sinceStart < 0 || sinceStart > requests.get() / DIGESTED;
  }

  static LeaseClaim claim(Receipt receipt, Disposition disposition) {
    return new LeaseClaim(
        name(receipt.owner()),
        receipt.offset(),
        receipt.tag(),
        (receipt.owner() & DIGESTED) != 0,
        disposition instanceof Disposition.Accept);
  }

  // ---- signatures

  Receipt issue(Subscription group, Lease lease) {
    var receipt =
        new Receipt(
            0,
            group.id(),
            lease.topicId(),
            (short) lease.partition(),
            lease.tag(),
            number(lease),
            lease.offset());
    return receipt.withSignature(sign(receipt, group));
  }

  boolean isGenuine(Receipt receipt, Subscription group) {
    return sign(receipt, group) == receipt.signature();
  }

  private synchronized long sign(Receipt receipt, Subscription group) {
    Mac opened = Objects.requireNonNull(mac);
    int lap = Serials.lap(group.serial());
    if (lap > 0) {
      // The receipts of an earlier group with this number must not fit.
      opened.update(ByteBuffer.allocate(Integer.BYTES).putInt(lap).array());
    }
    return ByteBuffer.wrap(opened.doFinal(receipt.signedBytes())).getLong();
  }

  // ---- late receipts

  private void revoked(Lease lease) {
    synchronized (returned) {
      returned.add(new Delivery(number(lease), lease.topicId(), lease.partition(), lease.offset()));
      if (returned.size() > maxOwners) {
        returned.removeFirst();
      }
    }
  }

  /** Returns whether the receipt's message is known to have returned to its group. */
  boolean hasReturned(Receipt receipt) {
    synchronized (returned) {
      return returned.contains(
          new Delivery(receipt.owner(), receipt.topic(), receipt.partition(), receipt.offset()));
    }
  }
}
