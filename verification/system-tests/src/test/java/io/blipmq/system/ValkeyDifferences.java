package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.system.ValkeySocket.Value;
import java.util.List;

/**
 * The documented differences that a {@link ValkeyConversation} leaves out. Each check holds both
 * servers to their own replies, so it fails if a difference changes or disappears.
 */
record ValkeyDifferences(ValkeySocket referee, ValkeySocket ours) {
  void check() {
    aValueThatIsMovedBackReturnsToItsOldPlace();
    aValueThatIsMovedBackFourTimesLeavesItsList();
    movingAGroupClearsItsPendingEntries();
    deletingAConsumerRedeliversItsEntries();
  }

  private void aValueThatIsMovedBackReturnsToItsOldPlace() {
    both("RPUSH place a b");
    both("LMOVE place place-busy LEFT LEFT");
    both("LMOVE place-busy place LEFT RIGHT");
    assertThat(call(referee, "LPOP place").text()).isEqualTo("b");
    assertThat(call(ours, "LPOP place").text()).isEqualTo("a");
  }

  private void aValueThatIsMovedBackFourTimesLeavesItsList() {
    both("RPUSH failing a");
    for (int attempt = 1; attempt <= 4; attempt++) {
      both("BLMOVE failing failing-busy LEFT LEFT 0");
      both("LMOVE failing-busy failing LEFT LEFT");
    }
    assertThat(call(referee, "LLEN failing").text()).isEqualTo("1");
    await().until(() -> call(ours, "LLEN failing").text().equals("0"));
  }

  private void movingAGroupClearsItsPendingEntries() {
    readOneEntry("moved");
    both("XGROUP SETID moved g $");
    assertThat(call(referee, "XPENDING moved g - + 10").items()).hasSize(1);
    assertThat(call(ours, "XPENDING moved g - + 10").items()).isEmpty();
  }

  private void deletingAConsumerRedeliversItsEntries() {
    readOneEntry("left");
    both("XGROUP DELCONSUMER left g ann");
    assertThat(call(referee, "XREADGROUP GROUP g bob STREAMS left >").items()).isEmpty();
    assertThat(call(ours, "XREADGROUP GROUP g bob BLOCK 0 STREAMS left >").items()).hasSize(1);
  }

  private void readOneEntry(String stream) {
    both("XGROUP CREATE " + stream + " g 0 MKSTREAM");
    for (ValkeySocket server : List.of(referee, ours)) {
      call(server, "XADD " + stream + " * field value");
      assertThat(call(server, "XREADGROUP GROUP g ann STREAMS " + stream + " >").items())
          .hasSize(1);
    }
  }

  private void both(String command) {
    assertThat(call(ours, command)).as(command).isEqualTo(call(referee, command));
  }

  private static Value call(ValkeySocket server, String command) {
    Value reply = server.call(command.split(" ", -1));
    assertThat(reply.type()).as("%s: %s", command, reply).isNotEqualTo('-');
    return reply;
  }
}
