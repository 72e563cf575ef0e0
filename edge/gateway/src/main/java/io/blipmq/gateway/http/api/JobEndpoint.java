package io.blipmq.gateway.http.api;

import io.blipmq.api.JobStatus;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Request;
import io.blipmq.gateway.http.Response;
import java.util.List;

/** Reports the status and the result of a published message. Stateless. */
final class JobEndpoint {
  private JobEndpoint() {}

  static void handle(Exchange exchange) {
    Request request = exchange.request();
    request.query().allow(List.of("group"));
    String topic = request.path("topic");
    String id = request.path("id");
    String group = request.query().text("group").orElse("");
    Api.answer(
        exchange,
        admin -> {
          JobStatus status = admin.jobStatus(topic, id, group);
          return Response.json(json -> json.job(id, status));
        });
  }
}
