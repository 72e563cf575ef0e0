package io.blipmq.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

final class TextTableTest {
  @Test
  void aNarrowScreenDropsEmptyAndOptionalColumnsAndMovesTheWidestBelowTheirRows() {
    var table = new TextTable("id", "client", "sent", "lag", "waits for").withOptional("sent");
    table.row(1, "a-client-with-a-long-name", "1.5K", "1,204,100", "");
    table.row(2, "", "0", "7", "");

    assertThat(table.fitted(46)).startsWith("id                     client  sent        lag\n");
    assertThat(table.fitted(45)).startsWith("id                     client        lag\n");
    assertThat(table.fitted(39))
        .isEqualTo(
            """
            id        lag
            1   1,204,100
              client: a-client-with-a-long-name
            2           7
            """);
  }

  @Test
  void everyCellThatFitsALineAppearsWholeWithin80Columns() {
    var random = new Random(1);
    for (int round = 0; round < 500; round++) {
      var table = new TextTable("a", "b", "c", "d", "e", "f");
      String[] cells = new String[6];
      for (int i = 0; i < cells.length; i++) {
        cells[i] = "<" + Integer.toString(i).repeat(random.nextInt(1 + random.nextInt(70))) + ">";
      }
      table.row((Object[]) cells);

      assertThat(table.fitted(80)).contains(cells);
      assertThat(table.fitted(80).lines()).allMatch(line -> line.length() <= 80);
    }
  }
}
