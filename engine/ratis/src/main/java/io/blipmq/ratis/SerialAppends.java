package io.blipmq.ratis;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Lets a follower append one request's entries at a time. Any thread.
 *
 * <p>A leader that gives up on a slow follower's stream sends the entries again on a new one. If
 * the two appends overlap, Ratis throws an exception and counts that append as running for ever.
 * The follower then never starts an election, so the cluster can stay without a leader.
 */
final class SerialAppends implements ServerInterceptor {
  private final Object appending = new Object();

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof AppendEntriesRequestProto request && request.getEntriesCount() > 0) {
          synchronized (appending) {
            super.onMessage(message);
          }
        } else {
          super.onMessage(message);
        }
      }
    };
  }
}
