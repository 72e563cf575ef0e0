package io.blipmq.gateway.http.api;

import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.wire.JsonWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;

/**
 * Collects server-sent events. An id is a line of its own, and belongs to the event that is written
 * next. One thread.
 */
final class EventBuffer {
  private static final byte[] ID = ascii("id: ");
  private static final byte[] DATA = ascii("data: ");
  private static final byte[] LINE_END = ascii("\n");
  private static final byte[] EVENT_END = ascii("\n\n");
  private static final byte[] HEARTBEAT = ascii(":\n\n");
  private static final byte[] RETRY = ascii("retry: 500\n\n");

  private final boolean payloads;

  /** Replaced whenever it is taken, because this memory is not counted. */
  private JsonWriter events = new JsonWriter();

  EventBuffer(boolean payloads) {
    this.payloads = payloads;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  int size() {
    return events.size();
  }

  /** Returns the events, and empties this buffer. */
  ByteBuf take() {
    JsonWriter taken = events;
    events = new JsonWriter();
    return Unpooled.wrappedBuffer(taken.view());
  }

  void id(long offset) {
    events.raw(ID).value(offset).raw(LINE_END);
  }

  /** Writes an id; an empty one makes the peer forget its last id. */
  void id(String text) {
    events.raw(ID).raw(ascii(text)).raw(LINE_END);
  }

  /** Ends an event without data. A browser notes its id, and does not show it to the page. */
  void nothing() {
    events.raw(LINE_END);
  }

  void message(MessageJson.Place place, Message message) {
    MessageJson.write(events.raw(DATA), place, null, message, payloads);
    events.raw(EVENT_END);
  }

  void retained(MessageJson.Place place, Message message) {
    MessageJson.writeRetained(events.raw(DATA), place, message, payloads);
    events.raw(EVENT_END);
  }

  void gap(Gap gap) {
    named("gap").name("certain").value(gap.isCertain()).name("reason").value(gap.reason());
    events.endObject().raw(EVENT_END);
  }

  void gapWithoutData() {
    events.raw(ascii("event: gap")).raw(EVENT_END);
  }

  /** Writes an event that has only a name. */
  void notice(String name) {
    named(name).endObject().raw(EVENT_END);
  }

  /**
   * Begins a named event. The space after "data:" is optional and left out, because the packages of
   * release 1.0.0 take every line that has it for a message.
   */
  private JsonWriter named(String name) {
    return events.raw(ascii("event: " + name + "\ndata:")).beginObject();
  }

  void heartbeat() {
    events.raw(HEARTBEAT);
  }

  /**
   * Tells a browser to reconnect soon. Its default of 3 seconds is much longer than an election.
   */
  void retry() {
    events.raw(RETRY);
  }
}
