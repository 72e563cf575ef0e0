// Alerts fan out to two webhooks: the chat gets all of them, the pager only critical ones. The
// pager fails at first and gets its alert again, which does not hold up the chat.

import com.sun.net.httpserver.HttpServer;
import io.blipmq.api.*;
import io.blipmq.connectors.webhook.Endpoint;
import io.blipmq.connectors.webhook.SigningKey;
import io.blipmq.connectors.webhook.Webhook;

@SuppressWarnings("try") // the webhooks run in the background until they are closed
void main(String[] args) throws InterruptedException, IOException {
  HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  BlockingQueue<String> chat = service(server, "chat", 0);
  BlockingQueue<String> pager = service(server, "pager", 1);
  server.start();

  try (BlipMQ blip = BlipMQ.at(args.length > 0 ? args[0] : "mem:");
      Webhook toChat = webhook(blip, server, "chat", "");
      Webhook toPager = webhook(blip, server, "pager", "header.severity == 'critical'")) {
    blip.topic("incidents").publish(alert("warning", "disk almost full"));
    blip.topic("incidents").publish(alert("critical", "disk full"));

    IO.println(chat.take());
    IO.println(chat.take());
    IO.println(pager.take());
    IO.println(pager.take());
  } finally {
    server.stop(0);
  }
}

/** The key keeps the alerts of one host in order. */
Message alert(String severity, String text) {
  return Message.builder(text).key("db-1").header("severity", severity).build();
}

/** Each webhook has its own group, and so its own position, filter and retries. */
Webhook webhook(BlipMQ blip, HttpServer server, String name, String filter) {
  URI url = URI.create("http://localhost:" + server.getAddress().getPort() + "/" + name);
  SigningKey key = SigningKey.of(SigningKey.generate()); // a real receiver checks the signature
  SubscribeOptions group =
      SubscribeOptions.group(name).withFilter(filter).withRetryBackoff(Duration.ofMillis(50));
  return Webhook.start(blip, "incidents", group, Endpoint.of(url, key).withPrivateAddresses());
}

/** Stands in for a service whose first requests fail; returns its log. */
BlockingQueue<String> service(HttpServer server, String name, int failures) {
  BlockingQueue<String> log = new LinkedBlockingQueue<>();
  AtomicInteger requests = new AtomicInteger();
  server.createContext(
      "/" + name,
      exchange -> {
        try (exchange) {
          String body =
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
          int status = requests.incrementAndGet() <= failures ? 500 : 204;
          log.add(name + " answers " + status + " to: " + body);
          exchange.sendResponseHeaders(status, -1);
        }
      });
  return log;
}
