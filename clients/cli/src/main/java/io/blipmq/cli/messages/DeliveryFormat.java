package io.blipmq.cli.messages;

import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** How {@code sub} prints a message. */
public enum DeliveryFormat {
  /** The payload and a line feed. */
  TEXT {
    @Override
    void write(Delivery delivery, JsonWriter line, OutputStream out) throws IOException {
      writePayload(delivery.message(), out);
      out.write('\n');
    }
  },
  /** The topic, the payload and a line feed. */
  TOPIC {
    @Override
    void write(Delivery delivery, JsonWriter line, OutputStream out) throws IOException {
      out.write((delivery.topic() + ": ").getBytes(StandardCharsets.UTF_8));
      TEXT.write(delivery, line, out);
    }
  },
  /** An object and a line feed. */
  JSON {
    @Override
    void write(Delivery delivery, JsonWriter line, OutputStream out) throws IOException {
      Message message = delivery.message();
      line.clear().beginObject().name("topic").value(delivery.topic());
      line.name("partition").value(delivery.partition());
      line.name("offset").value(delivery.offset());
      line.name("attempt").value(delivery.attempt()).message(message);
      message.readPayload(line::payload);
      line.endObject().writeLineTo(out);
    }
  },
  /** The payload and nothing else. */
  RAW {
    @Override
    void write(Delivery delivery, JsonWriter line, OutputStream out) throws IOException {
      writePayload(delivery.message(), out);
    }
  };

  /**
   * Writes a delivery.
   *
   * @param line a reusable buffer for building the line
   */
  abstract void write(Delivery delivery, JsonWriter line, OutputStream out) throws IOException;

  private static void writePayload(Message message, OutputStream out) throws IOException {
    try {
      message.readPayload((array, start, length) -> {
        try {
          out.write(array, start, length);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      });
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
