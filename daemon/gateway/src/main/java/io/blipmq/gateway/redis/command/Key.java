package io.blipmq.gateway.redis.command;

import io.blipmq.gateway.connection.LiteralTopic;
import io.blipmq.wire.Wtf8;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A key, and the topic that it stands for. No two keys share a topic. Immutable.
 *
 * <p>Names are escaped as {@link LiteralTopic} does it. Before that, each byte that is not UTF-8
 * becomes a lone surrogate, and so does the first byte of a key in database 0 that begins like the
 * keys of another database.
 */
public final class Key {
  /** The databases are numbered from 0. */
  public static final int DATABASES = 16;

  /** The longest name whose key a connection caches. */
  public static final int SHORT_BYTES = 1_024;

  private static final Pattern DATABASE = Pattern.compile("db([1-9]|1[0-5])/");
  private static final int RAW_BYTE = 0xDC00;

  private final byte[] name;
  private final String topic;

  private Key(byte[] name, String topic) {
    this.name = name;
    this.topic = topic;
  }

  public static Key of(int database, byte[] name) {
    String text = text(name);
    if (database > 0) {
      text = "db" + database + "/" + text;
    } else if (text.startsWith("db") && DATABASE.matcher(text).lookingAt()) {
      text = (char) (RAW_BYTE | 'd') + text.substring(1);
    }
    return new Key(name, LiteralTopic.name(text));
  }

  /** Returns a topic's key; empty if it is in another database or its name is a hash. */
  public static Optional<Key> ofTopic(int database, String topic) {
    String text = LiteralTopic.text(topic);
    Matcher prefix = DATABASE.matcher(text);
    Key key = of(database, bytes(prefix.lookingAt() ? text.substring(prefix.end()) : text));
    return key.topic.equals(topic) ? Optional.of(key) : Optional.empty();
  }

  /** Converts arbitrary bytes to a string without loss. */
  public static String text(byte[] bytes) {
    String plain = new String(bytes, StandardCharsets.UTF_8);
    if (plain.indexOf('\uFFFD') < 0) {
      return plain;
    }
    StringBuilder text = new StringBuilder(bytes.length);
    for (int i = 0; i < bytes.length; ) {
      int size = Wtf8.sequence(bytes, i, bytes.length);
      if (size == 0 || Wtf8.isSurrogate(bytes, i, size)) {
        text.append((char) (RAW_BYTE | (bytes[i++] & 0xFF)));
      } else {
        text.append(new String(bytes, i, size, StandardCharsets.UTF_8));
        i += size;
      }
    }
    return text.toString();
  }

  /** The reverse of {@link #text}. */
  public static byte[] bytes(String text) {
    if (!Wtf8.hasLoneSurrogate(text)) {
      return text.getBytes(StandardCharsets.UTF_8);
    }
    var bytes = new ByteArrayOutputStream(text.length());
    text.codePoints()
        .forEach(c -> {
          if ((c & ~0xFF) == RAW_BYTE) {
            bytes.write(c);
          } else {
            bytes.writeBytes(Character.toString(c).getBytes(StandardCharsets.UTF_8));
          }
        });
    return bytes.toByteArray();
  }

  /** Returns the name as the client sent it, without a copy. */
  public byte[] name() {
    return name;
  }

  public String topic() {
    return topic;
  }

  public boolean isNamed(byte[] other) {
    return Arrays.equals(name, other);
  }
}
