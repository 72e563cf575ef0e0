package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A pipeline's copies of one pop share a take, and still behave as single pops. */
final class RedisRepeatedPopsIT extends RedisFixture {
  private static String[] times(int count, String command) {
    return Collections.nCopies(count, command).toArray(String[]::new);
  }

  @Test
  void eachPopHasItsOwnReplyAndIsStored() {
    redis.is("RPUSH q c d e f", ":4").is("LPUSH q b a", ":6").is("RPUSH r x", ":1");
    redis.send("LPOP q", "LPOP q", "LPOP q", "RPOP q", "RPOP q", "RPOP r", "RPOP r", "RPOP r");
    redis.expect("a", "b", "c", "f", "e", "x", "nil", "nil").is("PING", "+PONG");
    kill();
    redis.send("RPOP q", "RPOP q", "RPOP q", "LPUSH q g h", "RPOP q", "RPOP q", "LLEN q");
    redis.expect("d", "nil", "nil", ":2", "g", "h", ":0");
  }

  @Test
  void aPopThatArrivesInPiecesIsNoCopy() {
    redis.is("RPUSH q a b c d", ":4");
    String pop = "*2\r\n$4\r\nLPOP\r\n$1\r\nq\r\n";
    redis.raw(pop + pop + pop.substring(0, pop.length() - 2)).expect("a", "b");
    // The empty lines equal the end of the pop before them.
    redis.raw("\r\n\r\n\r\n").expect("c").is("LLEN q", ":1");
  }

  @Test
  void transactionsCountsViewsAndErrorsAnswerEachCopy() {
    retryMoves();
    redis.is("RPUSH q a b c d e f g h", ":8");
    redis.send("MULTI", "LPOP q", "LPOP q", "EXEC", "EXEC", "LPOP q 1", "LPOP q 1");
    redis.expect("+OK", "+QUEUED", "+QUEUED", "[a, b]", "-ERR EXEC without MULTI", "[c]", "[d]");
    redis.send(times(2, "LMOVE q view LEFT RIGHT")).expect("e", "f");
    redis.send(times(3, "LPOP view")).expect("e", "f", "nil").is("LRANGE q 0 -1", "[g, h]");
    redis.is("XGROUP CREATE s g 0 MKSTREAM", "+OK").send(times(2, "LPOP s"));
    assertThat(List.of(redis.next(), redis.next())).allMatch(one -> one.startsWith("-WRONGTYPE"));
  }

  @Test
  void popsWaitForValuesThatOnlyTheJournalHas() {
    String padding = "x".repeat(5_000);
    IntStream.range(0, 600).forEach(i -> redis.is("RPUSH q " + i + padding, ":" + (i + 1)));
    kill();
    redis.send(times(300, "LPOP q")).send(times(301, "RPOP q"));
    IntStream.range(0, 300).forEach(i -> redis.expect(i + padding));
    IntStream.range(0, 300).forEach(i -> redis.expect((599 - i) + padding));
    redis.expect("nil");
  }

  @Test
  void aClientThatDoesNotReadHoldsFewValuesAndLeavesTheRest() {
    String padding = "x".repeat(200_000);
    IntStream.range(0, 150).forEach(i -> redis.is("RPUSH q " + i + padding, ":" + (i + 1)));
    RedisPeer stalled = connect().is("PING", "+PONG").send(times(150, "LPOP q"));
    until(() -> !redis.call("LLEN q").equals(":150"));
    assertThat(redis.call("RPOP q")).startsWith("149x");
    IntStream.range(0, 149).forEach(i -> stalled.expect(i + padding));
    stalled.expect("nil");
  }

  @Test
  void connectionsShareTheValuesInOrder() {
    List<Integer> numbers = IntStream.range(0, 2_000).boxed().toList();
    redis.is(
        "LPUSH q " + String.join(" ", numbers.stream().map(String::valueOf).toList()), ":2000");
    List<RedisPeer> clients = List.of(connect(), connect(), connect(), connect());
    for (int i = 0; i < 25; i++) {
      clients.forEach(client -> client.send(times(20, "RPOP q")));
    }
    List<Integer> all = new ArrayList<>();
    for (RedisPeer client : clients) {
      List<Integer> own =
          IntStream.range(0, 500).mapToObj(_ -> Integer.valueOf(client.next())).toList();
      assertThat(own).isSorted();
      all.addAll(own);
    }
    assertThat(all.stream().sorted()).containsExactlyElementsOf(numbers);
  }
}
