package io.blipmq.gateway.redis.list;

import io.blipmq.core.keyspace.Element;
import io.blipmq.core.keyspace.ListAccess;
import io.blipmq.core.keyspace.ListTake;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A pipeline's consecutive copies of one LPOP or RPOP without a count, which share a take. Each
 * gets the reply that a {@link Pop} would. On the connection's event loop.
 */
final class RepeatedPop implements ListTake.Taker<Reply> {
  private final Client client;
  private final int pops;

  private RepeatedPop(Client client, int pops) {
    this.client = client;
    this.pops = pops;
  }

  /**
   * Returns the replies of the pops that need not wait, and leaves the others in the client's
   * input. Returns null if the first one has to wait.
   */
  static @Nullable Reply run(Client client, ListAccess list, boolean left, int pops) {
    return ListTake.atOnce(list, left, pops, new RepeatedPop(client, pops));
  }

  @Override
  public Reply took(int source, List<Element> elements) {
    client.skipRepeats(elements.size() - 1);
    client.afterWritten(new Popped(elements));
    return out -> {
      for (Element element : elements) {
        out.bulk(element.message());
      }
    };
  }

  @Override
  public Reply nothing() {
    client.skipRepeats(pops - 1);
    return out -> {
      for (int i = 0; i < pops; i++) {
        out.nullBulk();
      }
    };
  }

  @Override
  public void beforeWaiting() {}

  @Override
  public void wake() {}
}
