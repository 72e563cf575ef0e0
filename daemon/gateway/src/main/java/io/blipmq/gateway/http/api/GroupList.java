package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.admin.Administration;
import io.blipmq.core.admin.GroupTotals;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Response;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Lists the groups, each once with its totals, or on request once for each topic that it reads. The
 * list is sorted by topic and group, or by lag. It omits MQTT sessions and unnamed subscriptions. A
 * caller that may not watch gets only the groups that it may create. Stateless.
 */
final class GroupList {
  private static final Comparator<Entry> BY_NAME =
      Comparator.comparing(Entry::topic).thenComparing(entry -> entry.stats().name());
  private static final Comparator<Entry> BY_LAG =
      Comparator.<Entry>comparingLong(entry -> entry.stats().lag())
          .reversed()
          .thenComparing(BY_NAME);

  private GroupList() {}

  /** An entry with totals has its pattern as {@code topic}. */
  private record Entry(String topic, SubscriptionStats stats, Optional<GroupTotals> totals) {
    boolean isGroup() {
      return !stats.pattern().isEmpty() && !stats.name().startsWith("#");
    }

    /** Returns the key for paging. It is unambiguous, because group names have no slash. */
    String place() {
      return topic + "/" + stats.name();
    }
  }

  /** Returns whether a group of a topic comes after a {@link Entry#place}. */
  private static boolean isBehind(String topic, String group, String place) {
    int slash = place.lastIndexOf('/');
    int order = slash < 0 ? 1 : topic.compareTo(place.substring(0, slash));
    return order > 0 || (order == 0 && group.compareTo(place.substring(slash + 1)) > 0);
  }

  static void answer(Exchange exchange) {
    Query query = exchange.request().query();
    query.allow(
        List.of("prefix", "after", "limit", "sort", "totals", "pattern", "group", "search"));
    boolean totals = query.text("totals").isEmpty() || query.flag("totals");
    Predicate<String> search = TopicSearch.of(query);
    BiPredicate<String, String> wanted =
        (pattern, group) ->
            query.text("pattern").orElse(pattern).equals(pattern)
                && query.text("group").orElse(group).equals(group)
                && (search.test(group) || search.test(pattern));
    String prefix = query.text("prefix").orElse("");
    Page page = Page.of(query);
    boolean byLag = byLag(query);
    Administration admin = Api.admin(exchange);
    exchange.answerSlowly(() -> {
      Stream<Entry> all =
          totals
              ? totals(admin, prefix, wanted, page.after())
              : byTopic(admin, prefix, wanted, page.after());
      List<Entry> found =
          byLag ? slowest(all, page.limit()) : all.limit(page.limit() + 1L).toList();
      return Response.json(json -> {
        json.beginObject();
        GroupJson groups = new GroupJson(admin, json);
        Consumer<Entry> element =
            entry -> {
              json.beginObject().name("topic").value(entry.topic());
              groups.writeMembers(entry.stats());
              entry.totals().ifPresent(groups::writeTotals);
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

  /** Keeps only one page in memory, because there may be an entry for each of many topics. */
  private static List<Entry> slowest(Stream<Entry> all, int most) {
    PriorityQueue<Entry> kept = new PriorityQueue<>(BY_LAG.reversed());
    all.forEach(entry -> {
      kept.add(entry);
      if (kept.size() > most) {
        kept.remove();
      }
    });
    return kept.stream().sorted(BY_LAG).toList();
  }

  private static Stream<Entry> totals(
      Administration admin, String prefix, BiPredicate<String, String> wanted, String after) {
    return admin
        .groupTotals(prefix, wanted.and((pattern, group) -> isBehind(pattern, group, after)))
        .map(one -> new Entry(one.stats().pattern(), one.stats(), Optional.of(one)));
  }

  private static Stream<Entry> byTopic(
      Administration admin, String prefix, BiPredicate<String, String> wanted, String after) {
    String first = after.substring(0, Math.max(0, after.lastIndexOf('/')));
    return admin
        .groupsByTopic(prefix, topic -> topic.compareTo(first) >= 0)
        .flatMap(topic ->
            TopicJson.subscriptions(topic).stream()
                .map(stats -> new Entry(topic.name(), stats, Optional.empty())))
        .filter(entry -> entry.isGroup() && isBehind(entry.topic(), entry.stats().name(), after))
        .filter(entry -> wanted.test(entry.stats().pattern(), entry.stats().name()))
        .filter(entry -> admin.seesGroup(entry.stats().pattern(), entry.stats().name()));
  }
}
