package io.blipmq.ratis;

import io.blipmq.api.spi.Logger;
import java.lang.reflect.Field;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;

/**
 * Ends a leadership transfer that has failed at once, such as one to a node that is down. Ratis
 * answers the request, but counts the transfer as running for ever. The leader then refuses all
 * entries and all other transfers.
 */
record FailedTransfers(Supplier<Optional<Division>> division) implements ServerInterceptor {
  private static final Logger LOG = Logger.of(FailedTransfers.class);
  private static final String TRANSFER =
      AdminProtocolServiceGrpc.getTransferLeadershipMethod().getFullMethodName();

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!call.getMethodDescriptor().getFullMethodName().equals(TRANSFER)) {
      return next.startCall(call, headers);
    }
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(A reply) {
            division.get().ifPresent(FailedTransfers::endIfAnswered);
            super.sendMessage(reply);
          }
        },
        headers);
  }

  /** Uses reflection, because through Ratis' API only a new leader ends the transfer. */
  private static void endIfAnswered(Division group) {
    try {
      @SuppressWarnings("unchecked") // only null is stored
      var pending =
          (AtomicReference<@Nullable Object>) read(read(group, "transferLeadership"), "pending");
      Object transfer = pending.get();
      if (transfer != null && ((Future<?>) read(transfer, "replyFuture")).isDone()) {
        pending.compareAndSet(transfer, null);
      }
    } catch (ReflectiveOperationException e) {
      LOG.error("this version of Ratis is not supported", e);
    }
  }

  private static Object read(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }
}
