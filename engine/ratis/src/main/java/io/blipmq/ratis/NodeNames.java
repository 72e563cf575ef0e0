package io.blipmq.ratis;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.cluster.Member;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.grpc.EquivalentAddressGroup;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusOr;
import org.apache.ratis.thirdparty.io.grpc.SynchronizationContext;

/**
 * Looks up the hosts of nodes for the gRPC inside Ratis. gRPC's own resolver refuses names with an
 * underscore, which Docker Compose makes, and keeps an address for 30 seconds after it has failed.
 */
final class NodeNames extends NameResolverProvider {
  @Override
  protected boolean isAvailable() {
    return true;
  }

  /** The highest priority makes this the resolver of addresses without a scheme. */
  @Override
  protected int priority() {
    return 10;
  }

  @Override
  public String getDefaultScheme() {
    return "blipmq-node";
  }

  @Override
  public NameResolver newNameResolver(URI target, NameResolver.Args args) {
    return new Lookup(
        new Member("", target.getPath().substring(1)), args.getSynchronizationContext());
  }

  /** Resolves one host, again whenever a connection to it fails. Runs in its channel's context. */
  private static final class Lookup extends NameResolver {
    private final Member node;
    private final SynchronizationContext context;
    private Runnable lookUp = () -> {};
    private boolean running;
    private boolean closed;

    Lookup(Member node, SynchronizationContext context) {
      this.node = node;
      this.context = context;
    }

    @Override
    public String getServiceAuthority() {
      return node.address();
    }

    @Override
    public void start(Listener2 listener) {
      lookUp =
          () -> {
            var result = ResolutionResult.newBuilder().setAddressesOrError(addresses()).build();
            context.execute(() -> {
              running = false;
              if (!closed) {
                var _ = listener.onResult2(result);
              }
            });
          };
      refresh();
    }

    @Override
    public void refresh() {
      if (!running && !closed) {
        running = true;
        Supervisor.startDuty("blipmq-node-lookup", lookUp);
      }
    }

    private StatusOr<List<EquivalentAddressGroup>> addresses() {
      try {
        return StatusOr.fromValue(
            Stream.of(InetAddress.getAllByName(node.host()))
                .map(host -> new EquivalentAddressGroup(new InetSocketAddress(host, node.port())))
                .toList());
      } catch (UnknownHostException e) {
        return StatusOr.fromStatus(Status.UNAVAILABLE.withCause(e));
      }
    }

    @Override
    public void shutdown() {
      closed = true;
    }
  }
}
