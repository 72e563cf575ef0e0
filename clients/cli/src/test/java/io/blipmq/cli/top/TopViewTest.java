package io.blipmq.cli.top;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** What the full screen shows, as a page of text. */
final class TopViewTest {
  private static final String LONG = "sensors/building-7/floor-3/room-314/temperature/celsius";

  private final TopView view = new TopView("127.0.0.1:7878", "");

  private static JsonNode json(String text) {
    return JsonMapper.shared().readTree(text.replace('\'', '"'));
  }

  private static TopFigures figures(int topics, String findings) {
    List<String> names = new ArrayList<>();
    for (int i = 0; i < topics; i++) {
      names.add(i == 0 ? LONG : "t" + i);
    }
    String each =
        names.stream()
            .map(
                """
                {'topic':'%s','published_per_second':12430,'delivered_per_second':24860,
                 'depth':1204100,'bytes':123456789,'subscriptions':3,'dropped':0}\
                """
                    ::formatted)
            .collect(Collectors.joining(","));
    return new TopFigures(
        json(
            """
            {'broker':{'topics':%d,'published_per_second':12430,'delivered_per_second':24860,
             'lag':1204100,'in_flight':2048,'dropped':0,'connections':12,
             'memory_bytes':64000000,'memory_limit_bytes':256000000},'topics':[%s]}\
            """
                .formatted(topics, each)),
        json(
            """
            {'groups':[{'topic':'orders','group':'billing','consumers':0,'lag':12430,'in_flight':0,
             'oldest_unsettled_ms':840000}]}\
            """),
        json("{'findings':[" + findings + "]}"),
        json(
            """
            {'version':'0.1.0','uptime_ms':273600000,
             'journal':{'stored_bytes':1200000000,'limit_bytes':10000000000}}\
            """));
  }

  private static String finding(String title) {
    return "{'severity':'error','title':'" + title + "','why':'w','remedy':'r','actions':[]}";
  }

  private List<String> page(int width, int height) {
    return view.lines(width, height).stream().map(StyledLine::text).toList();
  }

  @ParameterizedTest
  @CsvSource({"80,24", "132,50", "200,60"})
  void fitsTheTerminal(int width, int height) {
    view.show(figures(500, finding("Group billing of orders is stuck")));
    for (char page : "tgw".toCharArray()) {
      assertThat(view.type(page)).isTrue();
      assertThat(page(width, height)).hasSize(height).allMatch(line -> line.length() <= width);
    }
  }

  @Test
  void showsTheBrokerThenWhatIsWrongThenTopics() {
    view.show(figures(2, finding("Group billing of orders is stuck")));
    assertThat(page(80, 24))
        .startsWith(
            "BlipMQ 0.1.0 at 127.0.0.1:7878, up 3d 4h                2 topics  12 connections",
            "in 12,430/s   out 24,860/s   lag 1,204,100   in flight 2,048   dropped 0",
            "memory [|||||||             61M/244M]   journal [||||               1.1G/9.3G]",
            "! Group billing of orders is stuck",
            "TOPICS by rate                  IN/S     OUT/S  MESSAGES     BYTES SUBSCRIPTIONS",
            "sensors/build…ture/celsius    12,430    24,860 1,204,100      118M             3",
            "t1                            12,430    24,860 1,204,100      118M             3");
  }

  @Test
  void theLastColumnIsNotCleared() {
    assertThat(StyledLine.plain("abc").painted(3)).isEqualTo("\u001b[0;0mabc\u001b[0m");
    assertThat(StyledLine.plain("abc").painted(4)).endsWith("abc\u001b[0m\u001b[K");
    assertThat(StyledLine.plain("abcde").painted(3)).contains("mabc\u001b");
  }

  @Test
  void scrollsNoFurtherThanThereIsSomething() {
    view.show(figures(100, ""));
    view.type(FullScreen.PAGE_DOWN);
    assertThat(page(80, 24).get(5)).startsWith("t12 ");
    for (int i = 0; i < 50; i++) {
      view.type(FullScreen.PAGE_DOWN);
    }
    assertThat(page(80, 24).get(22)).startsWith("t99 ");
    view.type(FullScreen.UP);
    assertThat(page(80, 24).get(22)).startsWith("t98 ");
  }

  @Test
  void theFilterIsTypedAndAskedForWithEnter() {
    "/orä".codePoints().forEach(view::type);
    view.type(FullScreen.BACKSPACE);
    assertThat(page(80, 24).getLast()).startsWith("Names begin with: or_");
    assertThat(view.question().prefix()).isEmpty();
    view.type(FullScreen.ENTER);
    assertThat(view.question().prefix()).isEqualTo("or");
    "/x".codePoints().forEach(view::type);
    view.type(FullScreen.ESCAPE);
    assertThat(view.question().prefix()).isEqualTo("or");
  }

  @Test
  void aPausedPageStaysAsItIs() {
    view.show(figures(1, ""));
    view.type('p');
    view.show(figures(2, ""));
    assertThat(page(80, 24).getFirst()).contains(" 1 topic  ");
    assertThat(page(80, 24).getLast()).startsWith("PAUSED");
    view.type('p');
    view.show(figures(2, ""));
    assertThat(page(80, 24).getFirst()).contains(" 2 topics");
  }

  @Test
  void sortsAndLeaves() {
    assertThat(view.question().byName()).isFalse();
    view.type('s');
    assertThat(view.question().byName()).isTrue();
    assertThat(view.type('q')).isFalse();
  }

  @Test
  void aNameCannotTakeOverTheTerminal() {
    view.show(figures(1, finding("\\u001b[2J")));
    view.type('w');
    assertThat(String.join("\n", page(80, 24))).doesNotContain("\u001b").contains("\\u001b[2J");
  }

  @Test
  void decodesNavigationKeysAndIgnoresOtherEscapeSequences() {
    var events = new ConcurrentLinkedQueue<TopEvent>();
    for (String typed : List.of("\u001b[A", "\u001b[6~", "\u001b[1;5C", "gq")) {
      FullScreen.keys(typed, events);
    }
    assertThat(events)
        .containsExactly(
            new TopEvent.Typed(FullScreen.UP),
            new TopEvent.Typed(FullScreen.PAGE_DOWN),
            new TopEvent.Typed('g'),
            new TopEvent.Typed('q'));
  }
}
