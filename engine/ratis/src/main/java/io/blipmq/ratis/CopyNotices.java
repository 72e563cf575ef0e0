package io.blipmq.ratis;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Delays the reply to the leader's request to copy the journal. Ratis repeats that request as fast
 * as it is answered, which would starve the copy on both nodes. Runs on gRPC's executor, whose
 * threads may block.
 */
record CopyNotices(Duration delay) implements ServerInterceptor {
  private static final String NOTICE =
      RaftServerProtocolServiceGrpc.getInstallSnapshotMethod().getFullMethodName();

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (call.getMethodDescriptor().getFullMethodName().equals(NOTICE)) {
      LockSupport.parkNanos(delay.toNanos());
    }
    return next.startCall(call, headers);
  }
}
