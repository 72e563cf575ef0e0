package io.blipmq.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.gateway.connection.ProtocolViolation;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.RequestDecoder;
import io.blipmq.gateway.redis.resp.RespWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The requests of one Redis connection. The decoder throws only its two documented exceptions and
 * keeps to its memory limit, a request survives encoding, and the pieces in which the bytes arrive
 * make no difference.
 */
final class RedisTarget implements Target {
  /** These limits are small, so that inputs reach the code that skips a request. */
  private static final int MAX_VALUE_BYTES = 64;

  private static final int MAX_REQUEST_BYTES = 1_024;

  @Override
  public List<byte[]> seeds(Seeds repository) throws IOException {
    List<byte[]> seeds = new ArrayList<>(List.of("PING\r\n".getBytes(UTF_8)));
    for (String line : repository.lines("verification/compatibility/scenario/redis.txt")) {
      seeds.add(
          encode(Arrays.stream(line.split(" ")).skip(1).map(w -> w.getBytes(UTF_8)).toList()));
    }
    return seeds;
  }

  @Override
  public boolean check(byte[] input) {
    Checks.bounded(input, () -> read(input, input.length, 1 << 29, 1L << 40));
    List<Object> whole = read(input, input.length, MAX_VALUE_BYTES, MAX_REQUEST_BYTES);
    Checks.same(
        read(input, 1 + input.length % 7, MAX_VALUE_BYTES, MAX_REQUEST_BYTES),
        whole,
        "a stream has the same requests however it is cut");
    for (Object request : whole) {
      if (request instanceof Arguments arguments) {
        checkRequest(arguments);
      }
    }
    return whole.stream().anyMatch(Arguments.class::isInstance);
  }

  private static void checkRequest(Arguments request) {
    byte[] encoded = encode(values(request));
    Object again = read(encoded, encoded.length, MAX_VALUE_BYTES, MAX_REQUEST_BYTES).getFirst();
    Checks.same(values((Arguments) again), values(request), "a request survives encoding");
    for (int i = 0; i < request.size(); i++) {
      if (request.isInteger(i)) {
        Checks.same(
            Long.toString(request.integer(i)), request.latin1(i), "an integer has one spelling");
      }
    }
  }

  private static List<byte[]> values(Arguments request) {
    return IntStream.range(0, request.size()).mapToObj(request::bytes).toList();
  }

  /** Returns the requests and the errors. */
  private static List<Object> read(byte[] input, int step, int valueBytes, long requestBytes) {
    RequestDecoder decoder = new RequestDecoder(valueBytes, requestBytes);
    List<Object> seen = new ArrayList<>();
    for (int from = 0; from < input.length; from += step) {
      ByteBuf piece = Unpooled.wrappedBuffer(input, from, Math.min(step, input.length - from));
      while (piece.isReadable()) {
        try {
          Arguments request = decoder.next(piece);
          if (request != null) {
            seen.add(request);
          }
        } catch (RedisError tooLarge) {
          seen.add(String.valueOf(tooLarge.getMessage()));
        } catch (ProtocolViolation e) {
          seen.add(String.valueOf(e.getMessage()));
          return seen;
        }
        Checks.that(decoder.heldBytes() <= requestBytes, "the decoder keeps to its limit");
      }
    }
    return seen;
  }

  private static byte[] encode(List<byte[]> values) {
    ByteBuf out = Unpooled.buffer();
    RespWriter writer = new RespWriter(() -> out).array(values.size());
    values.forEach(writer::bulk);
    return ByteBufUtil.getBytes(out);
  }
}
