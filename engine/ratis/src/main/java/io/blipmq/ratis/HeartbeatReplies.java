package io.blipmq.ratis;

import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Adds the follower's match index to its heartbeat replies. Ratis learns that index only from
 * replies to new entries. If a first attempt to join has delivered all entries, a second would wait
 * for ever, because a founder accepts no new entries while it is alone.
 */
record HeartbeatReplies() implements ServerInterceptor {
  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    var last = new AtomicReference<>(AppendEntriesRequestProto.getDefaultInstance());
    var replies =
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked") // replaced by one of the same class
          public void sendMessage(A message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply
                    ? (A) withMatch(last.get(), reply)
                    : message);
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(replies, headers)) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof AppendEntriesRequestProto request
            && request.getEntriesCount() == 0) {
          last.set(request);
        }
        super.onMessage(message);
      }
    };
  }

  /** Adds the match index to a successful reply: the logs agree up to the previous entry. */
  private static AppendEntriesReplyProto withMatch(
      AppendEntriesRequestProto heartbeat, AppendEntriesReplyProto reply) {
    boolean agrees =
        heartbeat.hasPreviousLog()
            && reply.getIsHearbeat()
            && reply.getResult() == AppendResult.SUCCESS
            && reply.getServerReply().getCallId() == heartbeat.getServerRequest().getCallId();
    return agrees
        ? reply.toBuilder()
            .setMatchIndex(
                Math.min(heartbeat.getPreviousLog().getIndex(), reply.getFollowerCommit()))
            .build()
        : reply;
  }
}
