package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.admin.DeletionScope;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Response;
import io.blipmq.wire.JsonWriter;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The preview and the bound of a request that cannot spare later messages, such as the deletion of
 * a topic. A dry run counts the messages, and {@code at_most} refuses the request if there are
 * more. A deletion also takes {@code expect}, which refuses it if there are other messages or
 * groups. Immutable.
 *
 * @param atMost the most messages that the request may delete; negative for no bound
 * @param expected the {@linkplain DeletionScope#token token} of a dry run
 */
record Removal(boolean dryRun, long atMost, Optional<String> expected) {
  private static final String EXPECT = "expect";
  private static final String AT_MOST = "at_most";

  /**
   * What a request would do.
   *
   * @param messages all the messages that it would delete
   * @param members writes the members of a dry run's response
   */
  record Preview(long messages, Consumer<JsonWriter> members) {
    static Preview of(long messages) {
      return new Preview(messages, json -> json.name("messages").value(messages));
    }

    Preview with(Consumer<JsonWriter> more) {
      return new Preview(messages, members.andThen(more));
    }
  }

  /** Reads the parameters of a deletion, which may also have the {@code other} ones. */
  static Removal of(Query query, String... other) {
    query.allow(
        Stream.concat(Stream.of(TopicRequests.DRY_RUN, AT_MOST, EXPECT), Stream.of(other))
            .toList());
    return new Removal(query.flag(TopicRequests.DRY_RUN), atMost(query), query.text(EXPECT));
  }

  /** Reads only the bound, for a request whose dry run has a route of its own. */
  static Removal bounded(Query query, boolean dryRun) {
    query.allow(List.of(AT_MOST));
    return new Removal(dryRun, atMost(query), Optional.empty());
  }

  private static long atMost(Query query) {
    return query.number(AT_MOST, 0, Long.MAX_VALUE >> 1, -1);
  }

  /** Like {@link #run}, for a deletion. */
  Response delete(
      Supplier<DeletionScope> scope, Supplier<Preview> preview, Supplier<Response> action) {
    if (!dryRun && expected.isEmpty()) {
      return run(preview, action);
    }
    // The scope comes first, so that it has nothing that the preview does not show.
    DeletionScope now = scope.get();
    expected.ifPresent(now::check);
    return run(() -> preview.get().with(json -> json.name(EXPECT).value(now.token())), action);
  }

  /** Answers with the preview, or with the result of the action. */
  Response run(Supplier<Preview> preview, Supplier<Response> action) {
    if (!dryRun && atMost < 0) {
      return action.get();
    }
    Preview found = preview.get();
    if (atMost >= 0 && found.messages() > atMost) {
      throw new BlipException.Conflict(
          "this would delete %s, and at most %d may be deleted; nothing has changed"
              .formatted(Plural.of(found.messages(), "message"), atMost));
    }
    if (!dryRun) {
      return action.get();
    }
    return Response.json(json -> {
      found.members().accept(json.beginObject());
      json.name(AT_MOST).value(found.messages()).endObject();
    });
  }
}
