package io.blipmq.junit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("replaces standard error")
@SuppressWarnings("SystemOut") // warnings go there, because this module has no logger
final class TestBrokerTest {
  @Test
  void aTestMayEndWithABacklog() throws InterruptedException {
    PrintStream original = System.err;
    var printed = new ByteArrayOutputStream();
    try (TestBroker broker = new TestBroker(true)) {
      broker.blipmq().subscribe("orders", "billing").onMessage(_ -> {}).close();
      broker.blipmq().publish("orders", "two hats");
      System.setErr(new PrintStream(printed, true, StandardCharsets.UTF_8));
    } finally {
      System.setErr(original);
    }
    assertThat(printed.toString(StandardCharsets.UTF_8)).doesNotContain("backlog_discarded");
  }
}
