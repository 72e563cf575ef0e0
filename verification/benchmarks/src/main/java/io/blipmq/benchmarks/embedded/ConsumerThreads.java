package io.blipmq.benchmarks.embedded;

import java.util.ArrayList;
import java.util.List;

/** The threads of consumers that fetch; each runs until it is interrupted. */
final class ConsumerThreads {
  private final List<Thread> threads = new ArrayList<>();

  /** One step of a consumer, which its thread repeats. */
  @FunctionalInterface
  interface Turn {
    void run() throws InterruptedException;
  }

  void start(Turn turn) {
    threads.add(
        Thread.ofPlatform()
            .daemon()
            .name("consumer-" + threads.size())
            .start(() -> {
              try {
                while (!Thread.currentThread().isInterrupted()) {
                  turn.run();
                }
              } catch (InterruptedException _) {
                // an interrupt ends the thread
              }
            }));
  }

  void stop() throws InterruptedException {
    threads.forEach(Thread::interrupt);
    for (Thread thread : threads) {
      thread.join();
    }
  }
}
