package io.blipmq.wire;

import static io.blipmq.wire.Property.duration;
import static io.blipmq.wire.Property.integer;
import static io.blipmq.wire.Property.mark;
import static io.blipmq.wire.Property.number;
import static io.blipmq.wire.Property.numbers;
import static io.blipmq.wire.Property.text;
import static io.blipmq.wire.Property.time;

import io.blipmq.api.BlipException;
import io.blipmq.api.BrowseOptions;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.DelayedQuery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.JobQuery;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.spi.TopicPatch;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The shapes of the arguments of {@link Operations}. {@link Results} has some of them as fields.
 */
public final class Arguments {
  /** A longer key might exceed the protocol's limit of 65,535 bytes. */
  private static final int MAX_KEY_CHARACTERS = 0xFFFF / 3;

  static final Property<String> TOPIC = text("topic");
  static final Property<String> PATTERN = text("pattern");
  static final Property<String> GROUP = text("group");
  static final Property<String> NAME = text("name");
  static final Property<String> BACKUP = text("backup");
  static final Property<String> FILE = text("file");
  static final Property<String> JOB = text("id");
  static final Property<Long> DELAYED_ID = number("id");
  static final Property<String> AFTER = text("after").or("");
  static final Property<Integer> MAX = integer("max").or(Integer.MAX_VALUE);
  static final Property<StartPosition> TO = position("to");

  static final Property<Message> MESSAGE =
      new Property<>("message", false, Arguments::messageTags, Arguments::message, (_, _) -> {});

  static final Shape<TopicPatch> TOPIC_PATCH =
      Shape.ofTags(
          patch -> Tags.of(patch.values()), in -> new TopicPatch(in.texts()), (_, _) -> {});

  /** The settings of a topic. A reader skips those that it does not know. */
  public static final Shape<TopicSettings> TOPIC_SETTINGS =
      Shape.ofTags(
          settings -> Tags.of(settings.toMap()),
          in -> TopicSettings.of(in.texts()),
          (json, settings) ->
              settings.toMap().forEach((name, value) -> json.name(name).value(value)));

  static final Shape<TopicSettings> TOPIC_CHANGES =
      Shape.of(
          TOPIC_SETTINGS::encode, rows -> knownSettings(rows.getFirst()), TOPIC_SETTINGS::members);

  /** The settings of a group, except its filter. */
  public static final Shape<GroupSettings> GROUP_NUMBERS =
      Shape.ofTags(
          settings -> Tags.of(settings.toMap()),
          in -> GroupSettings.of(in.texts()),
          (json, settings) ->
              settings
                  .toMap()
                  .forEach((name, value) -> {
                    if (GroupSettings.isFlag(name)) {
                      json.name(name).value(value.equals("1"));
                    } else {
                      json.name(name).value(Long.parseLong(value));
                    }
                  }));

  /** The settings of a group. */
  public static final Shape<GroupSettings> GROUP_SETTINGS =
      Shape.of(f -> {
        GroupSettings numbers = f.field(GROUP_NUMBERS, settings -> settings);
        return f.field(text("filter").optional(), GroupSettings::filter)
            .map(numbers::withFilter)
            .orElse(numbers);
      });

  static final Shape<BrowseOptions> BROWSE_OPTIONS =
      Shape.of(f -> {
        List<Long> offsets = f.field(numbers("offsets"), BrowseOptions::offsets);
        BrowseOptions oldest = BrowseOptions.oldest();
        BrowseOptions all =
            oldest
                .withFilter(f.field(text("filter").or(""), BrowseOptions::filter))
                .withMax(f.field(integer("max").or(oldest.max()), BrowseOptions::max));
        var position = f.field(position("position").optional(), BrowseOptions::position);
        var text = f.field(text("text").optional(), BrowseOptions::text);
        BrowseOptions options =
            f.field(mark("backwards"), BrowseOptions::backwards)
                ? position.map(all::before).orElseGet(() -> all.before(offsets))
                : position.map(all::after).orElseGet(() -> all.after(offsets));
        options = text.map(options::withText).orElse(options);
        return f.field(
                integer("partition").optional(), one -> one.partition().stream().boxed().findAny())
            .map(options::withPartition)
            .orElse(options);
      });

  static final Shape<DeadLetterSelection> SELECTION =
      Shape.of(f -> {
        String filter = f.field(text("filter").or(""), DeadLetterSelection::filter);
        return f.field(
                numbers("offsets").optional(),
                one -> Optional.of(List.copyOf(one.offsets())).filter(some -> !some.isEmpty()))
            .map(DeadLetterSelection::of)
            .orElse(DeadLetterSelection.all())
            .withFilter(filter);
      });

  static final Shape<DelayedQuery> DELAYED_QUERY =
      Shape.of(f -> {
        DelayedQuery query = DelayedQuery.all();
        query = f.field(TOPIC.optional(), DelayedQuery::topic).map(query::withTopic).orElse(query);
        return f.field(text("key").optional(), DelayedQuery::key)
            .map(query::withKey)
            .orElse(query)
            .withMax(f.field(MAX, DelayedQuery::max))
            .after(
                f.field(
                    time("after_ms", "after").or(Instant.ofEpochMilli(-1)), DelayedQuery::afterDue),
                f.field(number("after_id").or(-1L), DelayedQuery::afterId));
      });

  static final Shape<JobQuery> JOB_QUERY =
      Shape.of(f -> {
        JobQuery all = JobQuery.all();
        return f.field(text("status").optional(), JobQuery::status)
            .map(all::withStatus)
            .orElse(all)
            .withAfter(f.field(AFTER, JobQuery::after))
            .withMax(f.field(integer("max").or(all.max()), JobQuery::max));
      });

  /** A schedule. Its JSON lacks the message, which {@link Results#SCHEDULE_STATUS} writes last. */
  static final Shape<Schedule> SCHEDULE =
      Shape.of(f -> {
        Message message = f.field(MESSAGE, Schedule::message);
        String name = f.field(NAME, Schedule::name);
        String cron = f.field(text("cron"), Schedule::cron);
        String zone = f.field(text("zone").or("UTC"), schedule -> schedule.zone().getId());
        return Schedule.of(name, cron, f.field(TOPIC, Schedule::topic), message)
            .withZone(zone)
            .withCatchUp(
                f.field(duration("catch_up_ms").or(Schedule.DEFAULT_CATCH_UP), Schedule::catchUp));
      });

  /** Selects retained messages. With a group, it omits the values that wait for that group. */
  public record RetainedQuery(String pattern, Optional<String> group) {}

  static final Shape<RetainedQuery> RETAINED_QUERY =
      Shape.of(f ->
          new RetainedQuery(
              f.field(PATTERN, RetainedQuery::pattern),
              f.field(GROUP.optional(), RetainedQuery::group)));

  private Arguments() {}

  /** Sends a time as epoch milliseconds, which can represent every start position. */
  private static Property<StartPosition> position(String name) {
    return text(
        name,
        position ->
            position instanceof StartPosition.Time at
                ? "time:" + at.time().toEpochMilli()
                : position.text(),
        text ->
            text.startsWith("time:")
                ? new StartPosition.Time(
                    Instant.ofEpochMilli(Tags.decimal("time", text.substring("time:".length()))))
                : StartPosition.parse(text, ZoneOffset.UTC));
  }

  /** Refuses an unknown setting, so that the caller does not believe it was applied. */
  private static TopicSettings knownSettings(Tags in) {
    Map<String, String> asked = in.texts();
    TopicSettings known = TopicSettings.of(asked);
    for (String name : asked.keySet()) {
      if (!name.equals(TOPIC.tag()) && !known.toMap().containsKey(name)) {
        throw new BlipException.InvalidRequest(
            "this broker does not support the setting " + name + "; upgrade it");
      }
    }
    return known;
  }

  private static Tags messageTags(Message message) {
    Optional<String> longKey = message.key().filter(key -> key.length() > MAX_KEY_CHARACTERS);
    Message sent = longKey.isPresent() ? message.toBuilder().key(null).build() : message;
    ByteBuf out = Unpooled.buffer(sent.size() + Long.SIZE);
    MessageEncoder.encode(out, sent, sent.qos());
    return Tags.NONE.with("message", ByteBufUtil.getBytes(out)).with("long_key", longKey);
  }

  private static Message message(Tags tags) {
    ByteBuf in = Unpooled.wrappedBuffer(tags.bytes("message").orElse(new byte[0]));
    try {
      Message message = new MessageDecoder().decode(in);
      Fields.end(in);
      return tags.text("long_key").map(key -> message.toBuilder().key(key).build()).orElse(message);
    } catch (MalformedFrameException e) {
      throw new BlipException.InvalidRequest(
          "the tag message is missing or malformed: " + e.getMessage());
    }
  }
}
