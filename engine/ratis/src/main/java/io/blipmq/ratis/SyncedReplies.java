package io.blipmq.ratis;

import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.ProtoUtils;

/**
 * Lets a follower acknowledge only what is on its disk. Ratis acknowledges repeated entries as soon
 * as it finds them in memory; such a reply becomes a request to send them again.
 *
 * @param syncedIndex the last entry of a group's log that is synced
 */
record SyncedReplies(ToLongFunction<RaftGroupId> syncedIndex) implements ServerInterceptor {
  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked") // replaced by one of the same class
          public void sendMessage(A message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply ? (A) checked(reply) : message);
          }
        },
        headers);
  }

  private AppendEntriesReplyProto checked(AppendEntriesReplyProto reply) {
    long synced =
        syncedIndex.applyAsLong(ProtoUtils.toRaftGroupId(reply.getServerReply().getRaftGroupId()));
    if (reply.getMatchIndex() <= synced) {
      return reply;
    }
    return reply.toBuilder()
        .setServerReply(reply.getServerReply().toBuilder().setSuccess(false))
        .setResult(AppendResult.INCONSISTENCY)
        .setMatchIndex(RaftLog.INVALID_LOG_INDEX)
        .setNextIndex(synced + 1)
        .build();
  }
}
