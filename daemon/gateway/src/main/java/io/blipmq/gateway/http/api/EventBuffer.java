package io.blipmq.gateway.http.api;

import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.core.delivery.Bookmark;
import io.blipmq.wire.JsonWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects server-sent events as pieces, which it shares with other streams where it can. An id is
 * a line of its own, and belongs to the event that is written next. One thread.
 */
final class EventBuffer {
  private static final byte[] DATA = ascii("data: ");
  private static final byte[] LINE_END = ascii("\n");
  private static final byte[] EVENT_END = ascii("\n\n");
  private static final byte[] HEARTBEAT = ascii(":\n\n");
  private static final byte[] RETRY = ascii("retry: 500\n\n");

  private final EventCache cache;
  private final boolean payloads;

  /** Replaced whenever it is taken, because this memory is not counted. */
  private List<byte[]> pieces = new ArrayList<>();

  private int size;

  EventBuffer(EventCache cache, boolean payloads) {
    this.cache = cache;
    this.payloads = payloads;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  int size() {
    return size;
  }

  /** Returns the events, and empties this buffer. The caller must not change the arrays. */
  List<byte[]> take() {
    List<byte[]> taken = pieces;
    pieces = new ArrayList<>();
    size = 0;
    return taken;
  }

  private void add(byte[] piece) {
    pieces.add(piece);
    size += piece.length;
  }

  void id(Bookmark bookmark) {
    add(cache.id(bookmark));
  }

  static byte[] encodeId(Bookmark bookmark) {
    return ascii("id: " + bookmark.text() + "\n");
  }

  /** Ends an event without data. A browser notes its id, and does not show it to the page. */
  void nothing() {
    add(LINE_END);
  }

  void message(MessageJson.Place place, Message message) {
    add(cache.event(place, message, payloads));
  }

  /** Returns a message's event without its id. */
  static byte[] encode(MessageJson.Place place, Message message, boolean payloads) {
    JsonWriter event = new JsonWriter().raw(DATA);
    MessageJson.write(event, place, null, message, payloads);
    return end(event);
  }

  void retained(MessageJson.Place place, Message message) {
    JsonWriter event = new JsonWriter().raw(DATA);
    MessageJson.writeRetained(event, place, message, payloads);
    add(end(event));
  }

  void gap(Gap gap) {
    JsonWriter event = named("gap").name("certain").value(gap.isCertain());
    add(end(event.name("reason").value(gap.reason()).endObject()));
  }

  /** Writes an event that has only a name. */
  void notice(String name) {
    add(end(named(name).endObject()));
  }

  /**
   * Begins a named event. The optional space after "data:" is left out, because simple clients take
   * every line that has it for a message.
   */
  private static JsonWriter named(String name) {
    return new JsonWriter().raw(ascii("event: " + name + "\ndata:")).beginObject();
  }

  private static byte[] end(JsonWriter event) {
    ByteBuffer written = event.view();
    byte[] whole = new byte[written.remaining() + EVENT_END.length];
    written.get(whole, 0, written.remaining());
    System.arraycopy(EVENT_END, 0, whole, event.size(), EVENT_END.length);
    return whole;
  }

  void heartbeat() {
    add(HEARTBEAT);
  }

  /**
   * Tells a browser to reconnect soon. Its default of 3 seconds is much longer than an election.
   */
  void retry() {
    add(RETRY);
  }
}
