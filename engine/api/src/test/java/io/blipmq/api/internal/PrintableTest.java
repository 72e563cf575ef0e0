package io.blipmq.api.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class PrintableTest {
  @Test
  void escapesWhatATerminalWouldObey() {
    assertThat(Printable.of("a\nb\tc\r\u001b[2J\u007f\u009b\u2028\u202e\u2066"))
        .isEqualTo("a\\nb\\tc\\u000d\\u001b[2J\\u007f\\u009b\\u2028\\u202e\\u2066");
  }

  @Test
  void leavesLettersAndEmojiAlone() {
    String text = "k\u00fcche/\u6e29\u5ea6 \ud83d\udc69\u200d\ud83d\udcbb";
    assertThat(Printable.of(text + "\n")).isEqualTo(text + "\\n");
  }
}
