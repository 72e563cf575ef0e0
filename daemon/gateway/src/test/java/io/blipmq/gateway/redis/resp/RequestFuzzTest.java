package io.blipmq.gateway.redis.resp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.ProtocolViolation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests, mutated and cut into pieces: however the bytes come, the outcome is the same. */
final class RequestFuzzTest {
  private static final int ROUNDS = Boolean.getBoolean("blipmq.campaign") ? 2_000_000 : 5_000;
  private static final String ALPHABET = "*$\r\n-0123456789x\0\u00ff";
  private static final List<String> CORPUS =
      List.of(
          "*1\r\n$4\r\nPING\r\n",
          "*3\r\n$5\r\nLPUSH\r\n$0\r\n\r\n$4\r\n\r\n*1\r\n",
          "\r\n*0\r\n",
          "*2\r\n$40\r\n" + "x".repeat(40) + "\r\n$1\r\ny\r\n",
          "*20\r\n" + "$1\r\nz\r\n".repeat(20));

  @Test
  void decodesTheCorpus() {
    assertThat(decode(String.join("", CORPUS) + CORPUS.getFirst(), () -> 1))
        .containsExactly("[PING]", "[LPUSH, , \r\n*1]", "too large", "too large", "[PING]");
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2, 3})
  void decodesTheSameHoweverTheBytesCome(long seed) {
    Random random = new Random(seed);
    for (int round = 0; round < ROUNDS; round++) {
      StringBuilder bytes = new StringBuilder();
      random.ints(3, 0, CORPUS.size()).forEach(i -> bytes.append(CORPUS.get(i)));
      for (int i = random.nextInt(4); i > 0; i--) {
        int at = random.nextInt(bytes.length());
        int letter = random.nextInt(ALPHABET.length());
        String inserted = ALPHABET.substring(letter, letter + 1).repeat(random.nextInt(4));
        bytes.replace(at, at + random.nextInt(2), inserted);
      }
      assertThat(decode(bytes.toString(), () -> 1 + random.nextInt(9)))
          .isEqualTo(decode(bytes.toString(), () -> Integer.MAX_VALUE));
    }
  }

  @Test
  void anAnnouncedLengthTakesNoMemory() throws ProtocolViolation {
    RequestDecoder decoder = new RequestDecoder(1 << 29, 1L << 40);
    ByteBuf in = Unpooled.copiedBuffer("*1000000\r\n$500000000\r\nabc", ISO_8859_1);
    assertThat(decoder.next(in)).isNull();
    assertThat(decoder.heldBytes()).isLessThan(100);
  }

  private static List<String> decode(String bytes, IntSupplier pieces) {
    RequestDecoder decoder = new RequestDecoder(32, 256);
    ByteBuf all = Unpooled.wrappedBuffer(bytes.getBytes(ISO_8859_1));
    ByteBuf piece = Unpooled.EMPTY_BUFFER;
    List<String> seen = new ArrayList<>();
    while (piece.isReadable() || all.isReadable()) {
      if (!piece.isReadable()) {
        piece = all.readSlice(Math.min(pieces.getAsInt(), all.readableBytes()));
      }
      try {
        Arguments args = decoder.next(piece);
        if (args != null) {
          seen.add(IntStream.range(0, args.size()).mapToObj(args::latin1).toList().toString());
        }
        assertThat(decoder.heldBytes()).isLessThanOrEqualTo(256);
      } catch (RedisError e) {
        seen.add("too large");
      } catch (ProtocolViolation e) {
        seen.add(String.valueOf(e.getMessage()));
        break;
      }
    }
    return seen;
  }

  @Test
  void decodesAnInlinePingOnlyAsTheFirstLine() {
    assertThat(decode("PING\r\nPING\r\n", () -> 1))
        .containsExactly("[PING]", "expected '*', got 'P'");
    assertThat(decode("PING / HTTP/1.1\r\n", () -> 1))
        .containsExactly("the only inline command is PING");
  }
}
