package io.blipmq.benchmarks.embedded;

import static java.util.Objects.requireNonNull;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures exchanges, each from the first publish until the last consumer has the last message.
 * {@link EmbeddedFigures} tells JMH how many deliveries an exchange has.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.SECONDS)
public class EmbeddedBenchmark {
  /** The queue or broker that carries the messages. */
  @Param public Product product = Product.BLIPMQ;

  /** The shape of an exchange. */
  @Param public Workload workload = Workload.ONE_TO_ONE;

  private @Nullable Rig rig;

  /** Opens the channel and starts its threads. */
  @Setup(Level.Trial)
  public void open() {
    rig = new Rig(workload, product);
  }

  /** Closes the channel and stops its threads. */
  @TearDown(Level.Trial)
  public void close() throws InterruptedException {
    requireNonNull(rig).close();
  }

  /** Runs one exchange. */
  @Benchmark
  public void exchange() throws InterruptedException {
    requireNonNull(rig).exchange();
  }
}
