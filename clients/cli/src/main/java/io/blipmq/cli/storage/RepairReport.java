package io.blipmq.cli.storage;

import io.blipmq.api.internal.Plural;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.tool.OfflineFolder;
import io.blipmq.journal.tool.RepairStep;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** Prints the steps of a repair, planned or applied. One thread. */
final class RepairReport {
  private final OutputStream out;
  private final boolean json;

  RepairReport(OutputStream out, boolean json) {
    this.out = out;
    this.json = json;
  }

  void step(RepairStep step, boolean applied) throws IOException {
    Finding finding = step.finding();
    String segment = OfflineFolder.fileName(finding.segment());
    if (json) {
      var line = new JsonWriter();
      line.beginObject().name("kind").value("step");
      line.name("finding").value(lower(finding.kind())).name("action").value(lower(step.action()));
      line.name("segment").value(segment).name("offset").value(finding.from());
      line.name("bytes").value(finding.to() - finding.from());
      line.name("first_lost_id").value(finding.firstLostId());
      line.name("lost_records").value(finding.lostRecords());
      if (!step.keptAs().isEmpty()) {
        line.name("kept_as").value(step.keptAs());
      }
      line.name("applied").value(applied).endObject().writeLineTo(out);
      return;
    }
    var text = new StringBuilder();
    text.append(segment).append(" at ").append(finding.from()).append(": ");
    text.append(finding.kind().text());
    if (finding.kind().isLoss()) {
      text.append(" (").append(finding.lost()).append(')');
    }
    text.append(": ").append(applied ? "did " : "would ").append(step.action().text());
    if (!step.keptAs().isEmpty()) {
      text.append(
          String.format(
              Locale.ROOT,
              "; %s kept in %s",
              Plural.of(finding.to() - finding.from(), "byte"),
              step.keptAs()));
    }
    write(text.append('\n').toString());
  }

  void end(int steps, boolean applied) throws IOException {
    if (json) {
      var line = new JsonWriter();
      line.beginObject().name("kind").value("result").name("steps").value(steps);
      line.name("applied").value(applied).endObject().writeLineTo(out);
    } else if (steps == 0) {
      write("there is nothing to repair\n");
    } else if (!applied) {
      write("nothing was changed; add --apply to make these repairs\n");
    }
  }

  private static String lower(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private void write(String text) throws IOException {
    out.write(text.getBytes(StandardCharsets.UTF_8));
  }
}
