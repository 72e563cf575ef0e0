package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.awaitility.Awaitility;
import tools.jackson.databind.json.JsonMapper;

/**
 * The console in a browser, used as a person uses it: by what is written on buttons and fields.
 * Each step waits until what it needs is there. One thread.
 */
final class ConsoleWindow {
  private static final Path AXE =
      Path.of("../../verification/third-party-clients/node_modules/axe-core/axe.min.js");

  /** What makes a screen unusable for somebody; the rest is taste. */
  private static final String CHECK =
      """
      axe.run(document).then(result => result.violations
          .filter(each => ['serious', 'critical'].includes(each.impact))
          .map(each => each.id + ': ' + each.nodes.map(node => node.html).join(' '))
          .join('\\n'))\
      """;

  private final Browser browser;
  private final String root;

  private ConsoleWindow(Browser browser, String root) {
    this.browser = browser;
    this.root = root;
  }

  /** Opens the console of a broker. */
  static ConsoleWindow open(Browser browser, int port) throws IOException, InterruptedException {
    ConsoleWindow window = new ConsoleWindow(browser, "http://127.0.0.1:" + port + "/console/");
    browser.go(window.root);
    return window.arrived();
  }

  private ConsoleWindow arrived() throws IOException, InterruptedException {
    browser.run(resource());
    return this;
  }

  private static String resource() throws IOException {
    try (InputStream in = ConsoleWindow.class.getResourceAsStream("console.js")) {
      return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /** Speeds up the page's clock, so that what it refreshes every few seconds comes each second. */
  ConsoleWindow hurried() throws IOException, InterruptedException {
    browser.run(
        "{ const now = performance.now.bind(performance); performance.now = () => 5 * now(); } ''");
    return this;
  }

  /** Goes to a screen as a link does. */
  ConsoleWindow go(String screen) throws IOException, InterruptedException {
    browser.run("visit(" + text("#/" + screen) + ")");
    return this;
  }

  ConsoleWindow press(String what) throws IOException, InterruptedException {
    browser.run("press(" + text(what) + ")");
    return this;
  }

  /**
   * Clicks a button twice at once, and again as the slow second half of a double click, once the
   * page shows the result. Returns how many changes the page has sent.
   */
  int changesOfDoubleClick(String button, String result) throws IOException, InterruptedException {
    return Integer.parseInt(browser.run("doubleClick(" + text(button) + ", " + text(result) + ")"));
  }

  /** Waits until the console has loaded itself again, which a waiting page may precede. */
  ConsoleWindow reloaded() throws IOException, InterruptedException {
    String state = "typeof see + document.readyState + document.getElementById('app')?.id";
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(AssertionError.class)
        .until(() -> browser.run(state).equals("undefinedcompleteapp"));
    return arrived();
  }

  /** Waits until the page shows all texts, whether or not it has to load itself again for that. */
  void seeAfterOutage(String... texts) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> assertThat(browser.run("document.body?.innerText ?? ''")).contains(texts));
  }

  ConsoleWindow fill(String label, String value) throws IOException, InterruptedException {
    browser.run("fill(" + text(label) + ", " + text(value) + ")");
    return this;
  }

  ConsoleWindow see(String what) throws IOException, InterruptedException {
    browser.run("see(" + text(what) + ")");
    return this;
  }

  ConsoleWindow seeNoMore(String what) throws IOException, InterruptedException {
    browser.run("gone(" + text(what) + ")");
    return this;
  }

  /** Whether something is written there now. */
  boolean shows(String what) throws IOException, InterruptedException {
    return browser.run("document.body.innerText.includes(" + text(what) + ")").equals("true");
  }

  /** Returns what the field with that label contains. */
  String value(String label) throws IOException, InterruptedException {
    return browser.run("field(" + text(label) + ").then(found => found.value)");
  }

  /** Checks that no button has to be scrolled to sideways. */
  ConsoleWindow checkButtonsInReach() throws IOException, InterruptedException {
    assertThat(browser.run("outOfReach()")).as("buttons beyond the edge").isEmpty();
    return this;
  }

  /** Checks that everybody can use what is there, if axe-core is installed. */
  ConsoleWindow checkAccess() throws IOException, InterruptedException {
    if (Files.exists(AXE)) {
      browser.run(Files.readString(AXE) + "; ''");
      assertThat(browser.run(CHECK)).isEmpty();
    }
    return this;
  }

  /** Leaves the page open for a while. */
  void stay(int seconds) throws IOException, InterruptedException {
    browser.run("new Promise(next => setTimeout(next, " + seconds * 1000 + "))");
  }

  /** What it looks like once everything is drawn. */
  byte[] picture() throws IOException, InterruptedException {
    browser.run("settled()");
    return browser.picture();
  }

  private static String text(String text) {
    return JsonMapper.shared().writeValueAsString(text);
  }
}
