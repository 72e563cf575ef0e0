package io.blipmq.wire;

import io.blipmq.api.JobPage;
import io.blipmq.api.JobQuery;
import io.blipmq.api.ListedJob;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Converts a page of jobs to JSON, and to tags and back. Stateless. */
public final class JobPageCodec {
  private JobPageCodec() {}

  /** Writes a page as an object. */
  public static JsonWriter write(JsonWriter json, JobPage page) {
    json.beginObject().name("jobs").beginArray();
    for (ListedJob job : page.jobs()) {
      json.beginObject().jobMembers(job.id(), job.status());
      json.name("topic").value(job.topic()).name("age_ms").value(job.age().toMillis());
      job.key().ifPresent(key -> json.name("key").value(key));
      job.worker().ifPresent(worker -> json.name("worker").value(worker));
      json.endObject();
    }
    json.endArray();
    page.next().ifPresent(next -> json.name("next").value(next));
    writeCounts(json.name("errors"), "error", page.errors());
    json.name("errors_sampled").value(page.errorsSampled());
    writeCounts(json.name("workers"), "name", page.workers());
    return json.endObject();
  }

  private static void writeCounts(JsonWriter json, String name, Map<String, Integer> counts) {
    json.beginArray();
    counts.forEach((text, jobs) ->
        json.beginObject().name(name).value(text).name("jobs").value(jobs).endObject());
    json.endArray();
  }

  static Tags tags(JobQuery query) {
    return Tags.NONE
        .with("status", query.status())
        .with("after", query.after())
        .with("max", query.max());
  }

  static JobQuery query(Tags in) {
    JobQuery query = JobQuery.all().withAfter(in.text("after").orElse(""));
    query = in.text("status").map(query::withStatus).orElse(query);
    return in.number("max").map(AdminTags::integer).map(query::withMax).orElse(query);
  }

  static List<Tags> rows(JobPage page) {
    List<Tags> rows = new ArrayList<>();
    rows.add(
        Tags.NONE.with("next", page.next()).with("errors_sampled", page.errorsSampled() ? 1 : 0));
    for (ListedJob job : page.jobs()) {
      rows.add(
          JobTags.of(job.status())
              .with("id", job.id())
              .with("topic", job.topic())
              .with("age_ms", job.age().toMillis())
              .with("key", job.key())
              .with("worker", job.worker()));
    }
    page.errors()
        .forEach((error, jobs) -> rows.add(Tags.NONE.with("error", error).with("jobs", jobs)));
    page.workers()
        .forEach((name, jobs) -> rows.add(Tags.NONE.with("name", name).with("jobs", jobs)));
    return rows;
  }

  static JobPage page(List<Tags> rows) {
    return JobPage.of(
        rows.stream().filter(row -> row.text("id").isPresent()).map(JobPageCodec::job).toList(),
        rows.getFirst().text("next"),
        counts(rows, "error"),
        rows.getFirst().requireNumber("errors_sampled") != 0,
        counts(rows, "name"));
  }

  private static ListedJob job(Tags row) {
    return ListedJob.of(
        row.require("topic"),
        row.require("id"),
        JobTags.status(row),
        Duration.ofMillis(row.requireNumber("age_ms")),
        row.text("key"),
        row.text("worker"));
  }

  private static Map<String, Integer> counts(List<Tags> rows, String name) {
    Map<String, Integer> counts = new LinkedHashMap<>();
    for (Tags row : rows) {
      row.text(name)
          .ifPresent(text -> counts.put(text, AdminTags.integer(row.requireNumber("jobs"))));
    }
    return counts;
  }
}
