package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.Broker;
import io.blipmq.core.admin.Administration;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Response;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Lists the groups, with one entry for each topic that a group reads, or one with its totals. The
 * list is sorted by topic and group, or by lag. It omits MQTT sessions and unnamed subscriptions.
 * Stateless.
 */
final class GroupList {
  private static final Comparator<Entry> BY_NAME =
      Comparator.comparing(Entry::topic).thenComparing(entry -> entry.stats().name());
  private static final Comparator<Entry> BY_LAG =
      Comparator.<Entry>comparingLong(entry -> entry.stats().lag())
          .reversed()
          .thenComparing(BY_NAME);

  private GroupList() {}

  /**
   * An entry with totals has its pattern as {@code topic}, and all that it reads as {@code topics}.
   */
  private record Entry(String topic, SubscriptionStats stats, List<String> topics) {
    boolean hasPrefix(String prefix) {
      return topic.startsWith(prefix) || topics.stream().anyMatch(one -> one.startsWith(prefix));
    }

    boolean isGroup() {
      return !stats.pattern().isEmpty() && !stats.name().startsWith("#");
    }

    /** Returns the key for paging. It is unambiguous, because group names have no slash. */
    String place() {
      return topic + "/" + stats.name();
    }

    boolean isBehind(String place) {
      int slash = place.lastIndexOf('/');
      int order = slash < 0 ? 1 : topic.compareTo(place.substring(0, slash));
      return order > 0 || (order == 0 && stats.name().compareTo(place.substring(slash + 1)) > 0);
    }
  }

  static void answer(Exchange exchange) {
    Query query = exchange.request().query();
    query.allow(
        List.of("prefix", "after", "limit", "sort", "totals", "pattern", "group", "search"));
    boolean totals = query.flag("totals");
    Predicate<String> search = TopicSearch.of(query);
    BiPredicate<String, String> wanted =
        (pattern, group) ->
            query.text("pattern").orElse(pattern).equals(pattern)
                && query.text("group").orElse(group).equals(group)
                && (search.test(group) || search.test(pattern));
    String prefix = query.text("prefix").orElse("");
    Page page = Page.of(query);
    boolean byLag = byLag(query);
    Broker broker = exchange.services().broker();
    Administration admin = Api.admin(exchange);
    exchange.answerSlowly(() -> {
      List<Entry> found =
          (totals ? totals(admin, wanted) : byTopic(broker, wanted))
              .filter(entry -> entry.hasPrefix(prefix))
              .filter(entry -> entry.isBehind(page.after()))
              .sorted(byLag ? BY_LAG : BY_NAME)
              .limit(page.limit() + (byLag ? 0 : 1L))
              .toList();
      return Response.json(json -> {
        json.beginObject();
        GroupJson groups = new GroupJson(admin, json);
        Consumer<Entry> element =
            entry -> {
              json.beginObject().name("topic").value(entry.topic());
              groups.writeMembers(entry.stats());
              if (totals) {
                groups.writeTopics(entry.stats().name(), entry.topics());
              }
              json.endObject();
            };
        if (byLag) {
          Page.writeBounded(json, "groups", found, element);
        } else {
          page.write(json, "groups", found, Entry::place, element);
        }
        json.endObject();
      });
    });
  }

  private static boolean byLag(Query query) {
    String sort = query.text("sort").orElse("name");
    if (sort.equals("lag") && query.text("after").isPresent()) {
      throw new BlipException.InvalidRequest(
          "groups sorted by lag cannot be paged, because their order changes; omit"
              + " after, or sort by name");
    }
    if (!sort.equals("lag") && !sort.equals("name")) {
      throw new BlipException.InvalidRequest("sort is \"" + sort + "\"; use name or lag");
    }
    return sort.equals("lag");
  }

  private static Stream<Entry> totals(Administration admin, BiPredicate<String, String> wanted) {
    return admin
        .groupTotals(wanted.and(TopicJson::isListed))
        .map(one -> new Entry(one.stats().pattern(), one.stats(), one.topics()));
  }

  private static Stream<Entry> byTopic(Broker broker, BiPredicate<String, String> wanted) {
    return broker.awakeTopics().stream()
        .flatMap(topic ->
            TopicJson.subscriptions(topic).stream()
                .map(stats -> new Entry(topic.name(), stats, List.of())))
        .filter(Entry::isGroup)
        .filter(entry -> wanted.test(entry.stats().pattern(), entry.stats().name()));
  }
}
