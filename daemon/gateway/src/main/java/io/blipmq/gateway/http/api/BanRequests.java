package io.blipmq.gateway.http.api;

import io.blipmq.api.Ban;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Response;
import io.blipmq.wire.BanShapes;
import java.util.List;

/** Lists the bans, a page at a time. Stateless. */
final class BanRequests {
  private BanRequests() {}

  static void list(Exchange exchange) {
    exchange.request().query().allow(List.of("after", "limit"));
    Page page = Page.of(exchange.request().query());
    Api.answer(
        exchange,
        admin -> {
          List<Ban> found = admin.bans().list(page.after(), page.limit() + 1);
          return Response.json(json -> {
            json.beginObject();
            page.write(json, "bans", found, Ban::login, ban -> BanShapes.BAN.object(json, ban));
            json.endObject();
          });
        });
  }
}
