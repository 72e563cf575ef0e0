package io.blipmq.gateway.http.api;

import io.blipmq.api.TopicName;
import io.blipmq.api.internal.ShellCommand;
import io.blipmq.core.explain.Action;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Report;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.RequestTarget;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpMethod;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/** Writes findings as JSON, with their remedies as a command and as a request. Stateless. */
final class FindingJson {
  private record Help(String label, ShellCommand command, HttpMethod method, String path) {}

  private FindingJson() {}

  static void write(JsonWriter json, Report report) {
    json.beginObject();
    Page.writeBounded(json, "findings", report.findings(), finding -> write(json, finding));
    if (report.more() > 0) {
      json.name("more").value(report.more());
    }
    json.name("checked").beginArray();
    report.checked().forEach(json::value);
    json.endArray().endObject();
  }

  private static void write(JsonWriter json, Finding finding) {
    json.beginObject();
    json.name("code").value(finding.code()).name("severity").value(finding.severity().text());
    json.name("title").value(finding.title()).name("why").value(finding.why());
    json.name("remedy").value(finding.remedy()).name("actions").beginArray();
    finding.actions().forEach(action -> write(json, help(action)));
    json.endArray();
    if (!finding.topic().isEmpty()) {
      json.name("topic").value(finding.topic());
    }
    if (!finding.group().isEmpty()) {
      json.name("group").value(finding.group());
    }
    json.endObject();
  }

  private static void write(JsonWriter json, Help help) {
    json.beginObject()
        .name("label")
        .value(help.label())
        .name("command")
        .value(help.command().toString());
    json.name("method").value(help.method().name()).name("path").value(help.path()).endObject();
  }

  private static Help help(Action action) {
    return switch (action) {
      case Action.ExplainGroup(String topic, String group) ->
          new Help(
              "Show details",
              ShellCommand.of("blipmq explain").argument(topic).argument(group),
              HttpMethod.GET,
              Api.ROOT + "/explain?topic=" + encoded(topic) + "&group=" + encoded(group));
      case Action.ResendDeadLetters(String topic, String group) ->
          new Help(
              "Resend them",
              ShellCommand.of("blipmq resend").argument(topic).option("--group", group),
              HttpMethod.POST,
              group(topic, group) + "/resend");
      case Action.ResendDeadLetter(String topic, String group, long letter) ->
          new Help(
              "Resend it",
              ShellCommand.of("blipmq dead-letters resend")
                  .argument(topic)
                  .option("--group", group)
                  .option("--letter", "0:" + letter),
              HttpMethod.POST,
              group(topic, group) + "/dead-letters/resend?letter=0:" + letter);
      case Action.ListDeadLetters(String pattern, String group) ->
          new Help(
              "Read them",
              ShellCommand.of("blipmq dead-letters show")
                  .argument(pattern)
                  .option("--group", group),
              HttpMethod.GET,
              Api.ROOT + "/dead-letters?pattern=" + encoded(pattern) + "&group=" + encoded(group));
      case Action.ReadMessages(String topic) ->
          new Help(
              "Read them",
              ShellCommand.of("blipmq sub")
                  .argument(topic)
                  .option("--from", "earliest")
                  .option("--wait", "1s")
                  .option("--format", "json"),
              HttpMethod.GET,
              TopicName.isPattern(topic)
                  ? Api.ROOT + "/topics?search=" + encoded(topic)
                  : Api.ROOT + "/topics/" + segment(topic) + "/messages?from=earliest");
      case Action.ResumeGroup(String topic, String group) ->
          new Help(
              "Resume it",
              ShellCommand.of("blipmq groups resume").argument(topic).option("--group", group),
              HttpMethod.POST,
              group(topic, group) + "/resume");
      case Action.DeleteGroup(String topic, String group) ->
          new Help(
              "Delete the group",
              ShellCommand.of("blipmq unsub").argument(topic).option("--group", group),
              HttpMethod.DELETE,
              group(topic, group));
    };
  }

  private static String group(String topic, String group) {
    return Api.ROOT + "/topics/" + segment(topic) + "/groups/" + segment(group);
  }

  private static String segment(String name) {
    return RequestTarget.protectDots(encoded(name));
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
