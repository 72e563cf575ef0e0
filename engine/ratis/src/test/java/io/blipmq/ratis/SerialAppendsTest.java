package io.blipmq.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.junit.jupiter.api.Test;

final class SerialAppendsTest {
  private static final AppendEntriesRequestProto ENTRIES =
      AppendEntriesRequestProto.newBuilder().addEntries(LogEntryProto.getDefaultInstance()).build();

  private final SerialAppends appends = new SerialAppends();
  private final List<String> begun = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> disk = new CompletableFuture<>();

  @Test
  void entriesOnANewStreamWaitForTheOldStreamButHeartbeatsDoNot() throws InterruptedException {
    Thread old = Thread.ofPlatform().start(() -> stream("old").onMessage(ENTRIES));
    await().until(() -> begun.contains("old"));
    Thread repeated = Thread.ofPlatform().start(() -> stream("new").onMessage(ENTRIES));
    try {
      await().until(() -> repeated.getState() == Thread.State.BLOCKED || begun.size() > 1);
      stream("heartbeat").onMessage(AppendEntriesRequestProto.getDefaultInstance());
      assertThat(begun).containsExactly("old", "heartbeat");
    } finally {
      disk.complete(null);
    }
    old.join();
    repeated.join();
    assertThat(begun).containsExactly("old", "heartbeat", "new");
  }

  /** Opens a stream on which appending entries lasts until the disk is done. */
  @SuppressWarnings("NullAway") // the interceptor only passes the call on
  private ServerCall.Listener<AppendEntriesRequestProto> stream(String name) {
    return appends.<AppendEntriesRequestProto, Object>interceptCall(
        null,
        new Metadata(),
        (call, headers) ->
            new ServerCall.Listener<>() {
              @Override
              public void onMessage(AppendEntriesRequestProto request) {
                begun.add(name);
                if (request.getEntriesCount() > 0) {
                  disk.join();
                }
              }
            });
  }
}
