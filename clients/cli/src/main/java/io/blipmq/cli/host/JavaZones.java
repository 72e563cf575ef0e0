package io.blipmq.cli.host;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamConstants;
import java.nio.file.Path;
import java.time.zone.ZoneRules;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The zones in a Java runtime's {@code lib/tzdb.dat}. Java's own reader is out of reach once
 * another provider has replaced it.
 *
 * <pre>
 *   byte 1, "TZDB"
 *   short 1, the version
 *   short n, n zone names
 *   short n, n times: short length, the serialized form of a ZoneRules
 *   short n, n times: short index of a name, short index of its rules
 * </pre>
 */
final class JavaZones {
  private final Map<String, byte[]> zones;

  private JavaZones(Map<String, byte[]> zones) {
    this.zones = zones;
  }

  /** Returns the version of the rules, such as {@code 2026a}. */
  static String version(Path java) throws IOException {
    try (DataInputStream in = open(java)) {
      return readVersion(in);
    }
  }

  static JavaZones read(Path java) throws IOException {
    try (DataInputStream in = open(java)) {
      readVersion(in);
      String[] names = new String[in.readShort()];
      for (int i = 0; i < names.length; i++) {
        names[i] = in.readUTF();
      }
      byte[][] rules = new byte[in.readShort()][];
      for (int i = 0; i < rules.length; i++) {
        rules[i] = in.readNBytes(in.readShort());
      }
      Map<String, byte[]> zones = new HashMap<>();
      for (int left = in.readShort(); left > 0; left--) {
        zones.put(names[in.readShort()], rules[in.readShort()]);
      }
      return new JavaZones(zones);
    }
  }

  Set<String> names() {
    return Set.copyOf(zones.keySet());
  }

  /** Wraps the stored bytes in the stream that Java's serialization would have written. */
  ZoneRules rules(String name) throws IOException {
    byte[] stored = zones.get(name);
    if (stored == null) {
      throw new IOException("Java has no time zone " + name);
    }
    var stream = new ByteArrayOutputStream();
    try (var out = new DataOutputStream(stream)) {
      ObjectStreamClass proxy = ObjectStreamClass.lookup(Class.forName("java.time.zone.Ser"));
      out.writeShort(ObjectStreamConstants.STREAM_MAGIC);
      out.writeShort(ObjectStreamConstants.STREAM_VERSION);
      out.write(ObjectStreamConstants.TC_OBJECT);
      out.write(ObjectStreamConstants.TC_CLASSDESC);
      out.writeUTF(proxy.getName());
      out.writeLong(proxy.getSerialVersionUID());
      out.write(ObjectStreamConstants.SC_EXTERNALIZABLE | ObjectStreamConstants.SC_BLOCK_DATA);
      out.writeShort(0); // no fields
      out.write(ObjectStreamConstants.TC_ENDBLOCKDATA);
      out.write(ObjectStreamConstants.TC_NULL); // no superclass
      out.write(ObjectStreamConstants.TC_BLOCKDATALONG);
      out.writeInt(stored.length);
      out.write(stored);
      out.write(ObjectStreamConstants.TC_ENDBLOCKDATA);
      try (var in = new ObjectInputStream(new ByteArrayInputStream(stream.toByteArray()))) {
        return (ZoneRules) in.readObject();
      }
    } catch (ClassNotFoundException e) {
      throw new IOException("cannot read Java's rules for " + name, e);
    }
  }

  private static DataInputStream open(Path java) throws IOException {
    return new DataInputStream(
        new BufferedInputStream(new FileInputStream(java.resolve("lib/tzdb.dat").toFile())));
  }

  private static String readVersion(DataInputStream in) throws IOException {
    if (in.readByte() != 1 || !in.readUTF().equals("TZDB") || in.readShort() != 1) {
      throw new IOException("tzdb.dat has an unknown format");
    }
    return in.readUTF();
  }
}
