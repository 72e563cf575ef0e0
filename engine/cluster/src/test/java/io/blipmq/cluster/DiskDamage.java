package io.blipmq.cluster;

import io.blipmq.api.internal.RecordCheck;
import io.blipmq.journal.SimulationDisk;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;

/** Damages the records on a simulated disk, and finds that damage again. */
final class DiskDamage {
  private DiskDamage() {}

  /** Flips one bit after the header of some segment, more often of an old one. */
  static void flipBit(SimulationDisk disk, Random random) {
    try {
      List<String> segments = segments(disk);
      if (segments.isEmpty()) {
        return;
      }
      String name = segments.get(random.nextInt(1 + random.nextInt(segments.size())));
      byte[] bytes = read(disk, name);
      if (bytes.length > SegmentDescriptor.HEADER_BYTES) {
        int at = random.nextInt(SegmentDescriptor.HEADER_BYTES, bytes.length);
        SimulationTrace.say("a bit flips at %d of %s, among %s", at, name, segments);
        bytes[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        try (SegmentFile file = disk.open(name)) {
          file.write(ByteBuffer.wrap(bytes, at, 1), at);
          file.sync();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static boolean isOn(SimulationDisk disk) {
    try {
      for (String name : segments(disk)) {
        byte[] bytes = read(disk, name);
        var check = new RecordCheck(SegmentDescriptor.firstId(name).orElseThrow());
        check.update(bytes, bytes.length);
        if (check.isDamaged()) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> segments(SimulationDisk disk) throws IOException {
    return disk.names().stream()
        .filter(name -> SegmentDescriptor.firstId(name).isPresent())
        .sorted()
        .toList();
  }

  private static byte[] read(SimulationDisk disk, String name) throws IOException {
    try (SegmentFile file = disk.open(name)) {
      ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
      file.read(bytes, 0);
      return bytes.array();
    }
  }
}
