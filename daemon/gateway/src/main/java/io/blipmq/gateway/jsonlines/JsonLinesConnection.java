package io.blipmq.gateway.jsonlines;

import static io.blipmq.gateway.jsonlines.LineWriter.ascii;

import io.blipmq.api.BlipException;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.WildcardHint;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.LiteralTopic;
import io.blipmq.gateway.connection.ProtocolViolation;
import io.blipmq.gateway.connection.StreamConnection;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** A connection that speaks JSON lines. On its event loop. */
final class JsonLinesConnection extends StreamConnection {
  private static final byte[] SUCCESS = ascii("{\"success\": true}\r\n");
  private static final byte[] FAILURE = ascii("{\"success\": false, \"reason\": \"");
  private static final byte[] FAILURE_END = ascii("\"}\r\n");
  private static final String QUIT = "quit";

  /** How an HTTP request begins: a method, and the path or {@code *}. */
  private static final Pattern REQUEST = Pattern.compile("[A-Z]+ [/*]");

  private static final int REQUEST_BYTES = 16;

  /** The limit for a line as a multiple of the largest message, to allow for JSON escapes. */
  private static final int LINE_FACTOR = 3;

  private static final int LINE_EXTRA = 64 * 1024;

  /** Slow subscribers lose the oldest messages, regardless of the broker's default policy. */
  private static final SubscribeOptions OPTIONS =
      SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE).withOverflow(OverflowPolicy.DROP_OLDEST);

  private final SingleDeliveries singles;
  private final LineSplitter lines;
  private final Map<String, TopicFeed> feeds = new HashMap<>(2);
  private boolean begun;
  private boolean introduced;

  JsonLinesConnection(GatewayServices services, SingleDeliveries singles) {
    super(services, "jsonlines", 0);
    this.singles = singles;
    long most = (long) LINE_FACTOR * services.limits().maxMessageBytes() + LINE_EXTRA;
    this.lines = new LineSplitter((int) Math.min(Integer.MAX_VALUE, most));
  }

  // ---- lines

  @Override
  protected void take(ByteBuf in) throws ProtocolViolation {
    if (!begun) {
      begun = true;
      refuseHttp(in);
    }
    LineSplitter.Found found = lines.next(in);
    if (found != LineSplitter.Found.NOTHING && !introduced) {
      introduced = true;
      introduced("");
    }
    switch (found) {
      case NOTHING -> {}
      case NOT_UTF8 -> refuse(BadLineException.Reason.NOT_UTF8);
      case TOO_LONG -> {
        reportRefusal(Cause.TOO_LARGE, "a line exceeds server.max_message_size_bytes");
        fail(BadLineException.Reason.NOT_JSON.text());
      }
      case LINE -> line(lines.line());
    }
  }

  @Override
  protected int begunBytes() {
    return lines.heldBytes();
  }

  /** Refuses an HTTP request, since a web page could make a browser send commands in its body. */
  private static void refuseHttp(ByteBuf first) throws ProtocolViolation {
    int bytes = Math.min(REQUEST_BYTES, first.readableBytes());
    String beginning = first.toString(first.readerIndex(), bytes, StandardCharsets.US_ASCII);
    if (REQUEST.matcher(beginning).lookingAt()) {
      throw new ProtocolViolation("an HTTP request on a listener that accepts only JSON lines");
    }
  }

  private void line(String line) {
    if (line.isEmpty()) {
      return;
    }
    if (line.equals(QUIT)) {
      feeds.values().forEach(scheduler()::finish);
      closeWhenWritten();
      return;
    }
    try {
      switch (CommandParser.parse(line)) {
        case Command.Send send -> send(send);
        case Command.Subscribe subscribe -> subscribe(subscribe);
        case Command.Unsubscribe unsubscribe -> unsubscribe(unsubscribe.topic());
      }
    } catch (BadLineException e) {
      refuse(e.reason());
    } catch (BlipException e) {
      reportRefusal(Cause.of(e.code()), String.valueOf(e.getMessage()));
      fail(e.code().text());
    }
  }

  private void refuse(BadLineException.Reason reason) {
    reportRefusal(Cause.INVALID_REQUEST, reason.text());
    fail(reason.text());
  }

  private void succeed() {
    outbound().buffer().writeBytes(SUCCESS);
  }

  private void fail(String reason) {
    outbound()
        .buffer()
        .writeBytes(FAILURE)
        .writeBytes(reason.getBytes(StandardCharsets.US_ASCII))
        .writeBytes(FAILURE_END);
  }

  // ---- sending

  private void send(Command.Send command) {
    BrokerTopic topic = published(command.topic());
    String name = topic.isPattern() ? LiteralTopic.name(command.topic()) : topic.name();
    long to = command.one() ? singles.choose(name, places(command)) : SingleDeliveries.NOBODY;
    publish(
        topic,
        SendCommand.message(command, to, name),
        refused -> {
          if (refused.isEmpty()) {
            succeed();
          } else {
            forget(name, to);
            fail(refused.get().text());
          }
        });
  }

  private void forget(String topic, long to) {
    if (to < 0) {
      singles.take(topic, -to);
    }
  }

  private int places(Command.Send command) {
    return command.cache().orElse(true) ? services().limits().cachedMessages() : 0;
  }

  // ---- subscribing

  private void subscribe(Command.Subscribe command) {
    services().refuseIfGoingDown();
    TopicFeed before = feeds.get(command.topic());
    if (before != null && !command.cache()) {
      succeed();
      return;
    }
    if (before == null) {
      services().refuseIfFull(feeds.size());
    }
    String name = LiteralTopic.name(command.topic());
    // A token creates no topic.
    BrokerTopic topic =
        access().principal().holdsToken()
            ? checkedBroker().filters().findTopic(name).orElse(null)
            : subscribed(command.topic());
    services().broker().mistakes().checkWildcards(command.topic(), WildcardHint.LITERAL);
    if (before != null) {
      // Sends the old feed's remaining messages first, so that the client misses none.
      scheduler().finish(before);
      leave(before);
    }
    if (topic == null || topic.partitions().size() > 1) {
      feed(command.topic(), name, new StartPosition.Latest(), new TopicFeed.CacheEnd(name, 0));
    } else {
      long end = topic.endOffset(0);
      long start = end;
      if (command.cache() && command.lastSeen() < end) {
        long cached =
            Cached.start(this, singles, topic, name, services().limits().cachedMessages());
        start = Math.min(end, Math.max(cached, command.lastSeen() + 1));
      }
      var cacheEnd = new TopicFeed.CacheEnd(topic.name(), end);
      feed(command.topic(), name, new StartPosition.Offset(start), cacheEnd);
    }
    succeed();
  }

  private void feed(String text, String topic, StartPosition from, TopicFeed.CacheEnd end) {
    // A token takes no message away from other subscribers.
    long number = access().principal().holdsToken() ? SingleDeliveries.NOBODY : singles.join(topic);
    try {
      var wiring = new TopicFeed.Wiring(scheduler(), singles, this::subscriptionEnded);
      TopicFeed feed = new TopicFeed(wiring, text, topic, number, end);
      subscribe(topic, OPTIONS.from(from), feed);
      feed.start();
      feeds.put(text, feed);
    } catch (BlipException e) {
      singles.leave(topic, number);
      throw e;
    }
  }

  private void unsubscribe(String text) {
    TopicFeed feed = feeds.remove(text);
    if (feed != null) {
      scheduler().finish(feed);
      leave(feed);
    }
    succeed();
  }

  private void leave(TopicFeed feed) {
    singles.leave(feed.topic(), feed.number());
    scheduler().remove(feed);
  }

  @Override
  protected void closed() {
    feeds.values().forEach(this::leave);
    feeds.clear();
  }
}
