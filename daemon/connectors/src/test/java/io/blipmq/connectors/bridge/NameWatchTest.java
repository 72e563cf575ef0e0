package io.blipmq.connectors.bridge;

import static io.blipmq.connectors.bridge.BridgeParts.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.BridgeClient;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class NameWatchTest {
  private final Warnings warnings = new Warnings("b");
  private final NameWatch watch = new NameWatch("b", warnings);
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final AtomicInteger found = new AtomicInteger();
  private final BlockingQueue<Question> questions = new LinkedBlockingQueue<>();

  private record Question(
      boolean again, Thread asker, CompletableFuture<Supplier<Boolean>> answer) {}

  @BeforeEach
  void start() {
    InvocationHandler announce =
        (_, _, arguments) -> {
          var question =
              new Question(
                  (Boolean) arguments[2], Thread.currentThread(), new CompletableFuture<>());
          questions.add(question);
          return question.answer().join().get();
        };
    Class<?>[] types = {BridgeClient.class};
    Object remote = Proxy.newProxyInstance(getClass().getClassLoader(), types, announce);
    watch.start((BridgeClient<?, ?>) remote, ended, found::incrementAndGet);
  }

  private Question answer(Question question, boolean shared) throws InterruptedException {
    watch.wake();
    question.answer().complete(() -> shared);
    return questions.take();
  }

  private void end(Question last) throws InterruptedException {
    last.answer().complete(() -> false);
    ended.complete(null);
    assertThat(last.asker().join(LONG)).isTrue();
  }

  @Test
  void warnsWhileTheNameIsSharedAndActsOnceEachTime() throws Exception {
    Question next = questions.take();
    assertThat(next.again()).isFalse();
    List<Integer> counts = new ArrayList<>();
    for (boolean shared : new boolean[] {false, true, true, false, true}) {
      next = answer(next, shared);
      assertThat(next.again()).isTrue();
      assertThat(warnings.current().containsKey("name-shared")).isEqualTo(shared);
      counts.add(found.get());
    }
    assertThat(counts).containsExactly(0, 1, 1, 1, 2);
    end(answer(next, false));
    assertThat(warnings.current()).isEmpty();
  }

  @Test
  @Tag("slow")
  void asksAgainWithGrowingPausesEvenAfterAFailure() throws Exception {
    long start = System.nanoTime();
    questions.take().answer().complete(() -> false);
    questions
        .take()
        .answer()
        .complete(() -> {
          throw new BlipException.TimedOut("no answer");
        });
    Question third = questions.take();
    assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(750_000_000);
    end(third);
  }
}
