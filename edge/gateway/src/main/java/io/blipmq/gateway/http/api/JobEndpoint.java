package io.blipmq.gateway.http.api;

import io.blipmq.api.JobStatus;
import io.blipmq.core.admin.Lookups;
import io.blipmq.core.lookup.Lookup;
import io.blipmq.core.lookup.Watch;
import io.blipmq.gateway.http.Endpoint;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Request;
import io.blipmq.gateway.http.Response;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reports the status and the result of a published message, or waits for its end. Stateless. */
record JobEndpoint(Duration maxWait) implements Endpoint {
  @Override
  public void handle(Exchange exchange) {
    Request request = exchange.request();
    Query query = request.query();
    query.allow(List.of("group", "wait", "wait_ms"));
    var job =
        new Lookup.OfJob(request.path("topic"), request.path("id"), query.text("group").orElse(""));
    long waitMillis =
        query.number(
            "wait_ms",
            0,
            maxWait.toMillis(),
            query.duration("wait", maxWait, Duration.ZERO).toMillis());
    Lookups lookups = Api.admin(exchange).lookups();
    if (waitMillis == 0) {
      exchange.answerSlowly(() -> response(job, lookups.status(job)));
      return;
    }
    exchange.services().refuseIfGoingDown();
    Watch watch = lookups.watch();
    LongPoll poll = LongPoll.hold(exchange, watch);
    watch.change(List.of(), Map.of("", job));
    poll.start(
        waitMillis,
        last ->
            (last ? Optional.of(lookups.status(job)) : lookups.pollJob(watch))
                .map(status -> response(job, status)));
  }

  private static Response response(Lookup.OfJob job, JobStatus status) {
    return Response.json(json -> json.job(job.id(), status));
  }
}
