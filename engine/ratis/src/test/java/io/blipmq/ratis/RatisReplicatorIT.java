package io.blipmq.ratis;

import static io.blipmq.ratis.Nodes.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.cluster.Change;
import io.blipmq.cluster.LogPosition;
import io.blipmq.cluster.Member;
import io.blipmq.cluster.Standing.Role;
import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.MoreExecutors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes in one process, over sockets. */
@Tag("slow")
class RatisReplicatorIT {
  private static final Duration TEN_SECONDS = Duration.ofSeconds(10);

  @TempDir Path folder;
  private final List<TestNode> nodes = new ArrayList<>();

  @BeforeEach
  void start() {
    List<Member> members = members("a", "b", "c");
    for (Member member : members) {
      nodes.add(new TestNode(member.node(), members, folder, Optional.empty()));
    }
    nodes.forEach(TestNode::start);
    await()
        .until(() ->
            nodes.stream()
                .allMatch(n ->
                    n.replicator.standing().members().size() == 3
                        && n.replicator.standing().leader().isPresent()));
  }

  @AfterEach
  void close() {
    Nodes.closeAll(nodes, TestNode::close);
  }

  static List<Member> members(String... names) {
    return Stream.of(names).map(name -> new Member(name, "127.0.0.1:" + Ports.reserve())).toList();
  }

  private TestNode leader() {
    await().until(() -> nodes.stream().anyMatch(node -> node.leads > 0));
    return nodes.stream().filter(node -> node.leads > 0).findAny().orElseThrow();
  }

  private TestNode follower() {
    TestNode leader = leader();
    return nodes.stream().filter(node -> !node.equals(leader)).findAny().orElseThrow();
  }

  private static List<String> entries(int to) {
    return IntStream.range(0, to).mapToObj(i -> "entry " + i).toList();
  }

  /** Has all nodes apply so many entries, whoever leads meanwhile. */
  private void apply(int to) {
    boolean committed = false;
    while (!committed) {
      TestNode leader = leader();
      long term = leader.leads;
      int next = leader.journal.size();
      while (next < to && leader.propose("entry " + next)) {
        next++;
      }
      // What became of the entries of a leader that fell, the next one knows.
      await().until(() -> leader.journal.size() >= to || leader.leads != term);
      committed = leader.journal.size() >= to;
    }
    await()
        .untilAsserted(
            () -> assertThat(nodes).extracting(node -> node.journal).containsOnly(entries(to)));
  }

  private void change(Change wanted) {
    await()
        .ignoreExceptions()
        .until(() -> nodes.getFirst().replicator.change(wanted).join() == null);
  }

  @Test
  void goesOnWithAnotherLeaderAndBehindWhatIsStored() {
    apply(100);
    TestNode first = leader();
    first.close();
    assertThat(first.leads).isZero();
    assertThat(leader().before).isEqualTo(100);

    nodes.remove(first);
    apply(200);
    nodes.add(first);
    first.restart();
    apply(300);
  }

  @Test
  void aNodeThatHasLostItsDataJoinsAnewAndCopiesWhatIsPurged() throws IOException {
    apply(10);
    // Whole files of the log are deleted, and each term begins a new one.
    change(new Change.MoveLeader(follower().name()));
    apply(20);
    TestNode wiped = follower();
    wiped.wipe();
    nodes.remove(wiped);
    apply(30);
    nodes.forEach(node -> node.replicator.purge(node.stored, 0));

    nodes.add(wiped);
    wiped.restart();
    apply(40);
    assertThat(wiped.copied).isTrue();
  }

  @Test
  void aNodeThatStopsJustAfterACopyKeepsItsVote() {
    apply(10);
    TestNode behind = follower();
    behind.close();
    nodes.remove(behind);
    apply(20);
    change(new Change.MoveLeader(follower().name()));
    apply(30);
    nodes.forEach(node -> node.replicator.purge(node.stored, 0));
    TestNode lost = leader();
    var copy = behind.copy;
    var neverReported = new CompletableFuture<LogPosition>();
    behind.copy = leader -> copy.apply(leader).thenCompose(_ -> neverReported);
    nodes.add(behind);
    behind.restart();
    await().until(() -> neverReported.getNumberOfDependents() > 0);

    lost.close();
    nodes.remove(lost);
    neverReported.cancel(false);
    behind.close();
    behind.copy = copy;
    behind.restart();

    apply(40);
  }

  @Test
  void aNodeThatWasAwayAnswersAgain() {
    TestNode away = follower();
    ByteBuffer question = ByteBuffer.allocate(1);
    assertThat(leader().replicator.ask(away.name(), question).join().hasRemaining()).isTrue();
    away.close();
    assertThat(leader().replicator.ask(away.name(), question)).failsWithin(TEN_SECONDS);

    away.restart();

    await()
        .ignoreExceptions()
        .until(() -> leader().replicator.ask(away.name(), question).get(1, SECONDS).hasRemaining());
  }

  @Test
  void aLeaderThatAppliesNothingCanGiveUpTheLead() {
    TestNode slow = follower();
    slow.stuck = new CompletableFuture<>();
    await().until(() -> leader().propose("entry") && slow.stuck.getNumberOfDependents() > 0);
    changeUntil(
        slow,
        new Change.MoveLeader(slow.name()),
        () -> slow.replicator.standing().role() == Role.LEADER);
    long term = slow.replicator.standing().term();
    // The follower that is asked first does not answer.
    nodes.get((nodes.indexOf(slow) + 1) % nodes.size()).close();

    changeUntil(
        slow, new Change.StepDown(), () -> nodes.stream().anyMatch(node -> node.leads > term));
  }

  @Test
  void aLeaderGoesOnAfterATransferThatFailedAtOnce() throws ReflectiveOperationException {
    apply(1);
    TestNode leader = leader();
    TestNode down = follower();
    Division group = ((RatisReplicator) leader.replicator).division().orElseThrow();
    // Ratis calls only a follower that has acknowledged everything.
    await().until(() -> followersHaveEverything(group));
    down.close();
    nodes.remove(down);

    // Usually by chance, the call to the follower fails before Ratis first looks at its result.
    Field executor = group.getClass().getDeclaredField("serverExecutor");
    executor.setAccessible(true);
    Object usual = executor.get(group);
    executor.set(group, MoreExecutors.newDirectExecutorService());
    assertThat(leader.replicator.change(new Change.MoveLeader(down.name())))
        .failsWithin(Duration.ofSeconds(40));
    executor.set(group, usual);

    assertThat(CompletableFuture.runAsync(() -> apply(2), Thread::startVirtualThread))
        .succeedsWithin(Duration.ofSeconds(40));
    change(new Change.MoveLeader(follower().name()));
  }

  private static boolean followersHaveEverything(Division group) {
    long[] matches = group.getInfo().getFollowerMatchIndices();
    return matches == null
        || LongStream.of(matches).allMatch(at -> at + 1 == group.getRaftLog().getNextIndex());
  }

  private static void changeUntil(TestNode asked, Change wanted, BooleanSupplier done) {
    await()
        .until(() ->
            done.getAsBoolean() || asked.replicator.change(wanted).handle((_, _) -> false).join());
  }

  @Test
  void removesAndAddsNodes() {
    TestNode other = follower();
    Member member =
        leader().replicator.standing().members().stream()
            .filter(each -> each.node().equals(other.name()))
            .findAny()
            .orElseThrow();
    nodes.remove(other);
    change(new Change.Remove(other.name()));
    apply(10);
    assertThat(leader().replicator.standing().members()).hasSize(2).doesNotContain(member);
    assertThatThrownBy(leader().replicator.change(new Change.Remove(follower().name()))::join)
        .hasMessageContaining("only one node would remain");

    other.restart();
    change(new Change.Add(member));
    nodes.add(other);
    apply(20);
    assertThatThrownBy(other.replicator.change(new Change.Remove("d"))::join)
        .hasMessageContaining("there is no node d");
    change(new Change.Add(member));
    var moved =
        new Change.Add(new Member(member.node(), members("elsewhere").getFirst().address()));
    assertThatThrownBy(other.replicator.change(moved)::join)
        .hasMessageContaining("is already a member, at " + member.address());
    var far = new Change.Add(new Member("d", "192.0.2.1:7900"));
    assertThatThrownBy(other.replicator.change(far)::join).hasMessageContaining("a public address");
  }
}
