package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A Chromium without a window, with one page, driven by the DevTools protocol. One thread. */
final class Browser implements AutoCloseable {
  private static final Duration LONG = Duration.ofSeconds(90);
  private static final JsonMapper MAPPER = JsonMapper.shared();

  /** The owner of the process that {@link #shared} uses. */
  private static @Nullable Browser host;

  private final Process process;
  private final Path port;
  private final boolean isShared;
  private final HttpClient http = HttpClient.newHttpClient();
  private @Nullable DevTools tools;

  /** In a shared process: the connection to the process, and the ID of this browser's profile. */
  private @Nullable DevTools control;

  private String profile = "";

  private Browser(Process process, Path port, boolean isShared) {
    this.process = process;
    this.port = port;
    this.isShared = isShared;
  }

  /**
   * Opens a private window, with its own cookies and storage, in a Chromium that runs until the JVM
   * ends. Skips the test where there is none.
   */
  static synchronized Browser shared() throws IOException {
    Browser running = host;
    if (running == null || !running.process.isAlive()) {
      running = open(Files.createTempDirectory(Path.of("target").toAbsolutePath(), "chromium-"));
      Runtime.getRuntime().addShutdownHook(new Thread(running::close));
      host = running;
    }
    return new Browser(running.process, running.port, true);
  }

  /** Starts one in that folder; skips the test where there is none. */
  static Browser open(Path folder) throws IOException {
    Optional<String> chromium = Programs.find("chromium", "chromium-browser", "google-chrome");
    assumeTrue(chromium.isPresent(), "no chromium: apt install chromium");
    Path profile = folder.resolve("browser");
    Process process =
        new ProcessBuilder(
                chromium.orElseThrow(),
                "--headless=new",
                // As root in a container it has no other way.
                "--no-sandbox",
                "--disable-gpu",
                "--disable-dev-shm-usage",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-extensions",
                "--disable-sync",
                "--user-data-dir=" + profile,
                "--remote-debugging-port=0",
                "--host-resolver-rules=MAP *.example 127.0.0.1")
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("browser.txt").toFile())
            .start();
    return new Browser(process, profile.resolve("DevToolsActivePort"), false);
  }

  /** Opens a page in place of the last one. */
  void go(String url) throws IOException, InterruptedException {
    JsonNode answer = tools().call("Page.navigate", Map.of("url", url));
    assertThat(answer.has("errorText")).as("%s: %s", url, answer).isFalse();
  }

  /** Runs a script as if it stood in the page, and waits for its promise. */
  String run(String script) throws IOException, InterruptedException {
    JsonNode answer =
        tools()
            .call(
                "Runtime.evaluate",
                Map.of("expression", script, "awaitPromise", true, "returnByValue", true));
    assertThat(answer.has("exceptionDetails")).as(answer.toString()).isFalse();
    return answer.get("result").path("value").asString("");
  }

  /** Collects from now on what the page complains about, and where it sends requests. */
  void watch() throws IOException, InterruptedException {
    for (String domain : List.of("Runtime", "Log", "Network", "Page")) {
      tools().call(domain + ".enable", Map.of());
    }
  }

  /** What there is in the browser's console since {@link #watch}, or since it was last asked. */
  List<String> complaints() throws IOException, InterruptedException {
    List<String> complaints = List.copyOf(tools().complaints);
    tools().complaints.removeAll(complaints);
    return complaints;
  }

  /** The servers that pages have sent requests to since then. */
  Set<String> servers() throws IOException, InterruptedException {
    return tools().servers;
  }

  /** Sets the size of the window, and whether the system is in dark mode. */
  void look(int width, int height, boolean dark) throws IOException, InterruptedException {
    tools()
        .call(
            "Emulation.setDeviceMetricsOverride",
            Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    var scheme = Map.of("name", "prefers-color-scheme", "value", dark ? "dark" : "light");
    tools().call("Emulation.setEmulatedMedia", Map.of("features", List.of(scheme)));
  }

  void clearCookies() throws IOException, InterruptedException {
    tools().call("Network.clearBrowserCookies", Map.of());
  }

  /** Presses the Escape key. */
  void escape() throws IOException, InterruptedException {
    for (String type : List.of("rawKeyDown", "keyUp")) {
      var key = Map.of("type", type, "key", "Escape", "windowsVirtualKeyCode", 27);
      tools().call("Input.dispatchKeyEvent", key);
    }
  }

  /** Lets the pages of a {@link #shared} one write to the clipboard, although a script clicks. */
  void permitClipboard() throws IOException, InterruptedException {
    var permissions = List.of("clipboardReadWrite", "clipboardSanitizedWrite");
    tools().call("Emulation.setFocusEmulationEnabled", Map.of("enabled", true));
    var grant = Map.of("permissions", permissions, "browserContextId", profile);
    control().call("Browser.grantPermissions", grant);
  }

  /** Steps in a tab. */
  interface Steps {
    void run() throws IOException, InterruptedException;
  }

  /** Opens a second tab in a {@link #shared} one, takes the steps there, and returns. */
  void inAnotherTab(Steps steps) throws IOException, InterruptedException {
    DevTools first = tools();
    String tab = newTab();
    tools = connect("/devtools/page/" + tab);
    try {
      steps.run();
    } finally {
      tools = first;
      control().call("Target.closeTarget", Map.of("targetId", tab));
      first.call("Page.bringToFront", Map.of());
    }
  }

  /** What the window shows, as PNG. */
  byte[] picture() throws IOException, InterruptedException {
    JsonNode answer = tools().call("Page.captureScreenshot", Map.of("format", "png"));
    return Base64.getDecoder().decode(answer.get("data").asString());
  }

  private DevTools tools() throws IOException, InterruptedException {
    DevTools known = tools;
    if (known == null) {
      Awaitility.await()
          .atMost(LONG)
          .until(() -> Files.exists(port) && Files.readAllLines(port).size() > 1);
      known = connect("/devtools/page/" + (isShared ? newProfile() : firstTab()));
      tools = known;
    }
    return known;
  }

  private DevTools connect(String path) throws IOException {
    String server = "ws://127.0.0.1:" + Files.readAllLines(port).getFirst();
    return DevTools.open(http, URI.create(server + path));
  }

  private String firstTab() throws IOException, InterruptedException {
    URI list = URI.create("http://127.0.0.1:" + Files.readAllLines(port).getFirst() + "/json");
    String pages =
        http.send(HttpRequest.newBuilder(list).build(), HttpResponse.BodyHandlers.ofString())
            .body();
    return MAPPER.readTree(pages).get(0).get("id").asString();
  }

  /** Returns its first tab. Chromium discards the profile and its tabs when the connection ends. */
  private String newProfile() throws IOException, InterruptedException {
    control = connect(Files.readAllLines(port).get(1));
    JsonNode created =
        control().call("Target.createBrowserContext", Map.of("disposeOnDetach", true));
    profile = created.get("browserContextId").asString();
    return newTab();
  }

  private String newTab() throws InterruptedException {
    var blank = Map.of("url", "about:blank", "browserContextId", profile);
    return control().call("Target.createTarget", blank).get("targetId").asString();
  }

  private DevTools control() {
    return Objects.requireNonNull(control, "only a shared browser can do this");
  }

  /** Ends it with everything that it has started, which keeps files in the folder open. */
  @Override
  public void close() {
    if (isShared) {
      Optional.ofNullable(control).ifPresent(connection -> connection.socket.abort());
      http.shutdownNow();
      return;
    }
    List<ProcessHandle> children = process.descendants().toList();
    children.forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
    children.forEach(each -> each.onExit().join());
    http.shutdownNow();
  }

  /** Commands and their answers, one at a time. */
  private static final class DevTools implements WebSocket.Listener {
    private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();
    private final StringBuilder begun = new StringBuilder();
    private final List<String> complaints = new CopyOnWriteArrayList<>();
    private final Set<String> servers = new ConcurrentSkipListSet<>();

    @SuppressWarnings("NullAway.Init")
    private WebSocket socket;

    static DevTools open(HttpClient http, URI page) {
      DevTools tools = new DevTools();
      tools.socket = http.newWebSocketBuilder().buildAsync(page, tools).join();
      return tools;
    }

    JsonNode call(String method, Map<String, ?> parameters) throws InterruptedException {
      var command = Map.of("id", 1, "method", method, "params", parameters);
      socket.sendText(MAPPER.writeValueAsString(command), true).join();
      String answer = answers.poll(LONG.toSeconds(), TimeUnit.SECONDS);
      assertThat(answer).as("%s is answered", method).contains("\"result\"");
      return MAPPER.readTree(answer).get("result");
    }

    @Override
    public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence data, boolean last) {
      begun.append(data);
      if (last) {
        take(begun.toString());
        begun.setLength(0);
      }
      from.request(1);
      return null;
    }

    /** An answer to a command, or an event. */
    private void take(String text) {
      JsonNode event = MAPPER.readTree(text);
      JsonNode what = event.path("params");
      switch (event.path("method").asString("")) {
        case "" -> answers.add(text);
        case "Runtime.exceptionThrown" -> complaints.add(what.toString());
        case "Log.entryAdded" -> {
          // A test can focus a field before the browser has drawn it.
          if (!what.path("entry").path("text").asString().startsWith("Autofocus processing was")) {
            complaints.add(what.path("entry").toString());
          }
        }
        case "Runtime.consoleAPICalled" -> complaints.add(what.path("args").toString());
        case "Network.requestWillBeSent" -> {
          URI url = URI.create(what.path("request").path("url").asString().replaceFirst(",.*", ""));
          // The browser's start page loads built-in files, which are on no server.
          if (url.getAuthority() != null && !"chrome".equals(url.getScheme())) {
            servers.add(url.getAuthority());
          }
        }
        default -> {
          // Of no interest.
        }
      }
    }
  }
}
