package io.blipmq.gateway.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ReplyBoundariesTest {
  @Test
  void findsTheEndOfEachReplyAndNoOtherPlace() {
    var boundaries = new ReplyBoundaries();
    for (String reply :
        List.of(
            "+OK|",
            "-ERR 12|",
            ":-3|",
            "$-1|",
            "*-1|",
            "*0|",
            "$0||",
            "$5|*1|x|",
            ">2|$1|a|*1|:1|",
            "%1|+a|_|")) {
      String bytes = reply.replace("|", "\r\n");
      for (int i = 0; i < bytes.length(); i++) {
        boundaries.follow(Unpooled.wrappedBuffer(new byte[] {(byte) bytes.charAt(i)}));
        assertThat(boundaries.isAtBoundary())
            .as("%s at %d", reply, i)
            .isEqualTo(i == bytes.length() - 1);
      }
    }
  }
}
