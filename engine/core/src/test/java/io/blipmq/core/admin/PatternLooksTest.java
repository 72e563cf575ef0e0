package io.blipmq.core.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BrowseOptions;
import io.blipmq.api.Message;
import io.blipmq.api.MessagePage;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.Engine;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PatternLooksTest {
  private final Engine engine = Engine.inMemory();
  private final Administration admin = engine.broker.admin();

  private void declare(int partitions) {
    admin.create(
        "ev/#",
        TopicOptions.defaults()
            .withPartitions(partitions)
            .withRetention(Retention.ofMessages(1_000_000), WhenFull.EVICT_OLDEST));
  }

  private static List<String> texts(MessagePage page) {
    return page.messages().stream()
        .map(one -> one.name().orElse("") + "=" + one.message().text())
        .toList();
  }

  private List<String> look(String names, BrowseOptions options) {
    return texts(admin.browse(names, options));
  }

  @Test
  void showsOnlyTheNamesThatWereAskedFor() {
    declare(1);
    // The first two names have the same hash.
    for (String name : List.of("ev/a/Aa", "ev/a/BB", "ev/b/1")) {
      engine.publish(name, Engine.keyed("k", "x"));
    }
    BrowseOptions all = BrowseOptions.oldest();
    assertThat(look("ev/#", all)).containsExactly("ev/a/Aa=x", "ev/a/BB=x", "ev/b/1=x");
    assertThat(look("ev/a/+", all)).containsExactly("ev/a/Aa=x", "ev/a/BB=x");
    assertThat(look("ev/a/BB", all.withText("x"))).containsExactly("ev/a/BB=x");
    assertThat(look("ev/a/Aa", all.before(List.of()).withText("k"))).containsExactly("ev/a/Aa=x");
    assertThat(admin.browse("ev/b/#", all).searched()).isOne();
    assertThat(look("ev/nobody", all)).isEmpty();
    assertThatThrownBy(() -> look("+/a", all)).isInstanceOf(BlipException.TopicNotFound.class);
    assertThatThrownBy(() -> look("ev/#/a", all)).isInstanceOf(BlipException.InvalidRequest.class);
  }

  @Test
  void findsOneNameAmongManyOnTheFirstPage() {
    declare(1);
    Message[] others = Collections.nCopies(1_000, Message.of("")).toArray(Message[]::new);
    for (int i = 0; i < 140; i++) {
      engine.publish("ev/other", others).confirmed();
      if (i == 69) {
        engine.publish("ev/rare", "x");
      }
    }
    BrowseOptions all = BrowseOptions.oldest();
    assertThat(look("ev/rare", all)).containsExactly("ev/rare=x");
    assertThat(look("ev/rare", all.before(List.of()))).containsExactly("ev/rare=x");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ev/a/1", "ev/a/#"})
  void pagesInBothDirectionsWithoutAGapOrARepeat(String names) {
    declare(2);
    List<String> own = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      boolean wanted = i < 30 || i % 97 == 0;
      engine.publish(wanted ? "ev/a/1" : "ev/b/" + i, "" + i);
      if (wanted) {
        own.add("ev/a/1=" + i);
      }
    }
    BrowseOptions few = BrowseOptions.oldest().withMax(7);
    List<String> forwards = new ArrayList<>();
    List<String> backwards = new ArrayList<>();
    List<Long> after = List.of();
    List<Long> before = List.of();
    for (int i = 0; i < 9; i++) {
      MessagePage next = admin.browse(names, few.after(after));
      MessagePage previous = admin.browse(names, few.before(before));
      forwards.addAll(texts(next));
      backwards.addAll(0, texts(previous));
      after = next.after();
      before = previous.before();
    }
    assertThat(forwards).isEqualTo(own);
    assertThat(backwards).isEqualTo(own);
  }
}
