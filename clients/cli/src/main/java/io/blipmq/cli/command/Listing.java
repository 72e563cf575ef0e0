package io.blipmq.cli.command;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import tools.jackson.databind.JsonNode;

/**
 * Prints a list as a table, or as one JSON object on each line. It keeps only the table's cells, so
 * a list of large payloads needs little memory. One thread.
 */
public final class Listing {
  private final Blipmq blipmq;
  private final TextTable table;
  private boolean empty = true;

  public Listing(Blipmq blipmq, String... heads) {
    this(blipmq, new TextTable(heads));
  }

  public Listing(Blipmq blipmq, TextTable table) {
    this.blipmq = blipmq;
    this.table = table;
  }

  /** Adds an element as the broker sent it, with its row of the table. */
  public void add(JsonNode element, Object... cells) throws IOException {
    empty = false;
    if (blipmq.json()) {
      write(element + "\n");
    } else {
      table.row(cells);
    }
  }

  /** Prints the table, or tells a person that the list is empty. */
  public void finish(String none) throws IOException {
    if (blipmq.json()) {
      return;
    }
    if (empty) {
      blipmq.tell(none);
    } else {
      write(table.text(blipmq.shell()));
    }
  }

  private void write(String text) throws IOException {
    blipmq.shell().out().write(text.getBytes(StandardCharsets.UTF_8));
  }
}
