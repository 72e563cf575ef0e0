package io.blipmq.ratis;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.cluster.Member;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.ratis.client.ClientFactory;
import org.apache.ratis.client.RaftClientRpc;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.GroupInfoRequest;
import org.apache.ratis.protocol.GroupListReply;
import org.apache.ratis.protocol.GroupListRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.GroupMismatchException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.RaftException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.rpc.SupportedRpcType;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Sends requests to other nodes, once each; Ratis' own client would retry for ever. Any thread. */
final class Peers implements AutoCloseable {
  private final ClientId self = ClientId.randomId();
  private final RaftClientRpc connections;

  /** How often the connection to each node has been replaced after a question failed. */
  private final Map<String, AtomicLong> replaced = new ConcurrentHashMap<>();

  Peers(RaftProperties settings, Parameters parameters) {
    connections =
        ClientFactory.cast(SupportedRpcType.GRPC.newFactory(parameters))
            .newRaftClientRpc(self, settings);
  }

  static RaftPeer peer(Member member) {
    return RaftPeer.newBuilder().setId(member.node()).setAddress(member.address()).build();
  }

  static Member member(RaftPeer peer) {
    return new Member(peer.getId().toString(), peer.getAddress());
  }

  /** Returns the groups that a node has on its disk. */
  List<RaftGroupId> groups(RaftPeer node) throws IOException {
    var request = new GroupListRequest(self, node.getId(), RaftGroupId.emptyGroupId(), call());
    return ((GroupListReply) send(node, request)).getGroupIds();
  }

  /** Returns a node's view of a group. */
  RaftGroup group(RaftPeer node, RaftGroupId group) throws IOException {
    var request = new GroupInfoRequest(self, node.getId(), group, call());
    return ((GroupInfoReply) send(node, request)).getGroup();
  }

  /** Remembers where the nodes are. Ratis keeps the first address that it has seen for a name. */
  void meet(RaftGroup group) {
    connections.addRaftPeers(group.getPeers());
  }

  /** Sends a request to whichever node leads. */
  void tellLeader(Collection<RaftPeer> group, Function<RaftPeerId, RaftClientRequest> request)
      throws IOException {
    Deque<RaftPeer> next = new ArrayDeque<>(group);
    IOException last = new IOException("no node responded");
    for (int tries = 2 * group.size(); tries > 0 && !next.isEmpty(); tries--) {
      RaftPeer node = next.removeFirst();
      try {
        send(node, request.apply(node.getId()));
        return;
      } catch (NotLeaderException e) {
        last = e;
        if (e.getSuggestedLeader() != null) {
          next.addFirst(e.getSuggestedLeader());
        }
      } catch (ConnectException | GroupMismatchException | ServerNotReadyException e) {
        // Another node may know more.
        last = e;
      }
    }
    throw last;
  }

  private RaftClientReply send(RaftPeer node, RaftClientRequest request) throws IOException {
    connections.addRaftPeers(node);
    RaftClientReply reply;
    try {
      reply = connections.sendRequest(request);
    } catch (RaftException refused) {
      throw refused;
    } catch (IOException | RuntimeException e) {
      // Reset the connection, or requests fail at once until gRPC's growing backoff ends.
      connections.handleException(node.getId(), e, true);
      var silent =
          new ConnectException(node.getId() + " at " + node.getAddress() + " is not responding");
      silent.initCause(e);
      throw silent;
    }
    if (reply.getException() != null) {
      throw reply.getException();
    }
    return reply;
  }

  /** Asks the {@link io.blipmq.cluster.Applier} of a node in that group. */
  CompletableFuture<ByteString> ask(String node, RaftGroup group, ByteString question) {
    meet(group);
    var request =
        RaftClientRequest.newBuilder()
            .setClientId(self)
            .setServerId(RaftPeerId.valueOf(node))
            .setGroupId(group.getGroupId())
            .setCallId(call())
            .setMessage(Message.valueOf(question))
            .setType(RaftClientRequest.staleReadRequestType(-1))
            .build();
    AtomicLong connection = replaced.computeIfAbsent(node, ignored -> new AtomicLong());
    long used = connection.get();
    return connections
        .sendRequestAsyncUnordered(request)
        .whenComplete((answered, failure) -> {
          // Reset the connection, or later requests fail even after the node returns. Only the
          // first failure on a connection does so; the others would close its replacement.
          if (failure != null && connection.compareAndSet(used, used + 1)) {
            Supervisor.startTask(
                "blipmq-reconnect",
                () -> connections.handleException(request.getServerId(), failure, true));
          }
        })
        .thenCompose(reply ->
            reply.getException() == null
                ? CompletableFuture.completedFuture(reply.getMessage().getContent())
                : CompletableFuture.failedFuture(reply.getException()));
  }

  ClientId self() {
    return self;
  }

  static long call() {
    return CallId.getAndIncrement();
  }

  @Override
  public void close() {
    try {
      connections.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
