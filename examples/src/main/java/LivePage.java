// A chat and a live dashboard in the browser. This program serves live.html and publishes made-up
// measurements until it is stopped. The page talks to the daemon directly, over one stream.
// Arguments: the daemon's address and the port of the page.

import com.sun.net.httpserver.HttpServer;
import io.blipmq.api.*;

void main(String[] args) throws InterruptedException, IOException {
  String daemon = URI.create(args.length > 0 ? args[0] : "blip://localhost:7878").getAuthority();
  HttpServer server = serve(daemon, args.length > 1 ? Integer.parseInt(args[1]) : 8080);
  try (BlipMQ blip = BlipMQ.connect(daemon)) {
    IO.println("open http://localhost:" + server.getAddress().getPort() + "/");
    while (true) {
      for (String host : List.of("eu-web", "eu-db", "us-web", "us-db")) {
        String percent = Integer.toString(ThreadLocalRandom.current().nextInt(20, 90));
        // Not worth journaling or keeping for long: the next measurement replaces it.
        Message.Builder measurement = Message.builder(percent).key(host).qos(QoS.AT_MOST_ONCE);
        String region = host.substring(0, 2);
        blip.topic("live/cpu/" + region).publish(measurement.ttl(Duration.ofSeconds(30)).build());
      }
      LockSupport.parkNanos(Duration.ofMillis(500).toNanos());
    }
  } finally {
    server.stop(0);
  }
}

HttpServer serve(String daemon, int port) throws IOException {
  byte[] page;
  try (InputStream file = Objects.requireNonNull(getClass().getResourceAsStream("live.html"))) {
    String template = new String(file.readAllBytes(), StandardCharsets.UTF_8);
    page = template.replace("localhost:7878", daemon).getBytes(StandardCharsets.UTF_8);
  }
  HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
  server.createContext(
      "/",
      exchange -> {
        try (exchange) {
          exchange.getResponseHeaders().set("Content-Type", "text/html; charset=utf-8");
          exchange.sendResponseHeaders(200, page.length);
          exchange.getResponseBody().write(page);
        }
      });
  server.start();
  return server;
}
