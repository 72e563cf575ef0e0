package io.blipmq.fuzz;

import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.NewerRecordException;
import io.blipmq.journal.format.RecordDecoder;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.RecordEncoder;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.format.StoredMessageDecoder;
import io.blipmq.journal.segment.RecordView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The payload of a journal record. The decoder throws only its two documented exceptions, a record
 * survives encoding, and the readers that skip the decoding agree with the decoder.
 */
final class JournalTarget implements Target {
  @Override
  public List<byte[]> seeds(Seeds repository) throws IOException {
    Set<ByteBuffer> payloads = new LinkedHashSet<>();
    for (Path file : repository.files("engine/journal/src/test/resources", ".wal")) {
      byte[] segment = Files.readAllBytes(file);
      int at = SegmentDescriptor.HEADER_BYTES;
      while (at + RecordDescriptor.MIN_BYTES <= segment.length && wrap(segment).getLong(at) != 0) {
        int start = at + RecordDescriptor.HEADER_BYTES;
        at = start + wrap(segment).getInt(at + RecordDescriptor.LENGTH_OFFSET);
        payloads.add(ByteBuffer.wrap(Arrays.copyOfRange(segment, start, at)));
      }
    }
    return payloads.stream().map(JournalTarget::bytes).toList();
  }

  @Override
  public boolean check(byte[] input) {
    Optional<LogRecord> decoded = Checks.bounded(input, () -> decode(input));
    decoded.ifPresent(record -> {
      ByteBuffer out = wrap(new byte[(int) RecordEncoder.bytes(record)]);
      new RecordEncoder().encode(record, out);
      Checks.that(!out.hasRemaining(), "a record has its predicted size");
      Checks.same(decode(bytes(out.flip())), decoded, "a record survives encoding");
      if (record instanceof LogRecord.Publish publish) {
        checkView(input, publish);
      }
    });
    return decoded.isPresent();
  }

  private static void checkView(byte[] payload, LogRecord.Publish publish) {
    ByteBuffer record = wrap(new byte[RecordDescriptor.HEADER_BYTES + payload.length]);
    record.put(RecordDescriptor.HEADER_BYTES, payload);
    RecordView view = new RecordView();
    Checks.that(view.on(record) != publish.messages().isEmpty(), "the view finds the messages");
    Checks.same(
        List.of(view.topic(), view.partition(), view.first(), view.arrival()),
        List.of(publish.topic(), publish.partition(), publish.firstOffset(), publish.arrival()),
        "the view agrees with the decoder");
    record.position(view.messages());
    try {
      for (var message : publish.messages()) {
        ByteBuffer read = record.duplicate().order(ByteOrder.LITTLE_ENDIAN);
        Checks.same(
            StoredMessageDecoder.decode(read).payload(),
            message.payload(),
            "skipping leads to each message");
        StoredMessageDecoder.skip(record);
        Checks.that(record.position() == read.position(), "skipping ends where decoding does");
      }
    } catch (MalformedRecordException e) {
      throw new AssertionError("the decoder has accepted this message", e);
    }
  }

  private static Optional<LogRecord> decode(byte[] payload) {
    try {
      return Optional.of(RecordDecoder.decode(wrap(payload)));
    } catch (MalformedRecordException | NewerRecordException e) {
      return Optional.empty();
    }
  }

  private static ByteBuffer wrap(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static byte[] bytes(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    return bytes;
  }
}
