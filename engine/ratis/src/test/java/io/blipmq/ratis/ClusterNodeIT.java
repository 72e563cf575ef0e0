package io.blipmq.ratis;

import static io.blipmq.ratis.Nodes.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cluster.Change;
import io.blipmq.cluster.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers of three nodes in one process, over sockets. */
@Tag("slow")
@Tag("expects:backlog_unreadable")
@Tag("expects:cluster_journal_damaged")
@Tag("expects:cluster_log_damaged")
@Tag("expects:journal_damaged")
@Tag("expects:journal_end_lost")
@Tag("expects:journal_messages_lost")
@Tag("expects:messages_lost")
class ClusterNodeIT {
  @TempDir Path folder;
  private final List<BrokerNode> nodes = new ArrayList<>();

  @BeforeEach
  void prepare() throws Exception {
    List<Member> members = RatisReplicatorIT.members("a", "b", "c");
    for (Member member : members) {
      nodes.add(new BrokerNode(member, members, folder.resolve(member.node())));
    }
  }

  private void start() {
    nodes.forEach(BrokerNode::start);
    await()
        .until(() ->
            nodes.stream()
                .map(node -> node.node().standing())
                .allMatch(one -> one.members().size() == 3 && one.leader().isPresent()));
  }

  @AfterEach
  void close() {
    Nodes.closeAll(nodes, BrokerNode::close);
  }

  private BrokerNode leader() {
    await().until(() -> nodes.stream().anyMatch(node -> node.broker().isPresent()));
    return nodes.stream().filter(node -> node.broker().isPresent()).findAny().orElseThrow();
  }

  private BrokerNode followerOf(BrokerNode leader) {
    return nodes.stream().filter(node -> !node.equals(leader)).findAny().orElseThrow();
  }

  @Test
  void theNextLeaderHasEverything() {
    start();
    BrokerNode first = leader();
    first.publish("orders", 0, 1_000);
    long identity = first.identity();
    first.close();

    nodes.remove(first);
    BrokerNode second = leader();
    assertThat(second.identity()).isEqualTo(identity);
    assertThat(second.read("orders", 1_000)).isEqualTo(texts(0, 1_000));
    second.publish("orders", 1_000, 2_000);

    nodes.add(first);
    first.start();
    second.close();
    nodes.remove(second);
    assertThat(leader().read("orders", 2_000)).isEqualTo(texts(0, 2_000));
  }

  @Test
  void aNodeThatHasLostItsDiskCopiesTheJournal() throws Exception {
    start();
    BrokerNode leader = leader();
    leader.publish("orders", 0, 500);
    BrokerNode wiped = followerOf(leader);
    wiped.close();
    wiped.wipe();
    leader.publish("orders", 500, 1_000);
    wiped.start();
    await().until(() -> wiped.node().stats().copiedBytes() > 0 && wiped.isCaughtUp(leader));
    leader.publish("orders", 1_000, 1_500);
    await().until(() -> wiped.isCaughtUp(leader));

    assertLeadsWith(wiped, 1_500);
  }

  @Test
  void aDamagedJournalIsReplaced() throws Exception {
    start();
    BrokerNode leader = leader();
    leader.publish("orders", 0, 500);
    BrokerNode other = followerOf(leader);
    await().until(() -> other.isCaughtUp(leader));
    other.close();
    other.damage();
    other.start();
    await().until(() -> other.node().stats().copiedBytes() > 0 && other.isCaughtUp(leader));
  }

  @Test
  void aLeaderThatFindsDamageLetsAnotherLead() throws Exception {
    start();
    BrokerNode damaged = leader();
    damaged.publish("orders", 0, 1_000);
    long copied = damaged.node().stats().copiedBytes();
    damaged.damage();
    damaged
        .beginToRead("orders", 1_000)
        .poll((cursor, offset, attempt, qos, message) -> true, 1_000);
    await().until(() -> damaged.node().stats().copiedBytes() > copied);
    assertThat(leader().read("orders", 1_000)).isEqualTo(texts(0, 1_000));
  }

  @Test
  void soDoesOneWhoseJournalEndsInZeros() throws Exception {
    start();
    BrokerNode damaged = leader();
    damaged.publish("orders", 0, 1_000);
    long copied = damaged.node().stats().copiedBytes();
    damaged.zeroFrom(5_000);
    damaged
        .beginToRead("orders", 1_000)
        .poll((cursor, offset, attempt, qos, message) -> true, 1_000);
    await().until(() -> damaged.node().stats().copiedBytes() > copied);
    assertThat(leader().read("orders", 1_000)).isEqualTo(texts(0, 1_000));
  }

  @Test
  void aFollowerReplacesAJournalInWhichItFindsDamage() throws Exception {
    start();
    BrokerNode leader = leader();
    leader.publish("orders", 0, 500);
    BrokerNode other = followerOf(leader);
    await().until(() -> other.isCaughtUp(leader));
    // A node that starts late may have copied a journal already.
    long copied = other.node().stats().copiedBytes();
    other.zeroFrom(5_000);
    other.readJournal();
    await().until(() -> other.node().stats().copiedBytes() > copied);
    // Bytes are counted before the copy is in place.
    await().until(() -> other.hasJournal() && other.isCaughtUp(leader));
    other.close();
    other.zeroFrom(0);
    other.start();
    assertLeadsWith(other, 500);
  }

  @Test
  void twoDamagedNodesCopyFromTheThirdThoughItIsBehind() throws Exception {
    start();
    BrokerNode leader = leader();
    BrokerNode healthy = followerOf(leader);
    List<BrokerNode> damaged = nodes.stream().filter(node -> !node.equals(healthy)).toList();
    healthy.close();
    leader.publish("orders", 0, 500);
    await().until(() -> damaged.stream().allMatch(node -> node.isCaughtUp(leader)));
    close();
    for (BrokerNode node : damaged) {
      node.damage();
    }

    start();

    assertThat(leader().read("orders", 500)).isEqualTo(texts(0, 500));
    for (BrokerNode node : damaged) {
      assertLeadsWith(node, 500);
      assertThat(node.foldersSetAside()).isOne();
    }
  }

  @Test
  void aNewNodeDoesNotGetTheLeadersDamage() throws Exception {
    start();
    BrokerNode leader = leader();
    leader.publish("orders", 0, 500);
    BrokerNode wiped = followerOf(leader);
    wiped.close();
    wiped.wipe();
    leader.damage();

    wiped.start();

    await().until(() -> leader.foldersSetAside() == 1 && wiped.node().stats().caughtUp());
    assertThat(leader.hasDamage()).isFalse();
    assertThat(wiped.hasDamage()).isFalse();
    assertThat(wiped.foldersSetAside()).isZero();
    assertLeadsWith(wiped, 500);
  }

  @Test
  @Tag("expects:cluster_journal_diverged")
  void aMemberThatRanAloneStaysOutUntilItsJournalIsMovedAway() throws Exception {
    BrokerNode founder = nodes.getFirst();
    founder.runAlone(() -> founder.publish("orders", 0, 100));
    start();
    BrokerNode other = followerOf(leader());
    other.close();
    other.runAlone(() -> other.publish("test", 0, 1));
    leader().publish("orders", 100, 500);

    other.start();

    awaitProblem(other, "while it ran without the cluster");
    assertThat(other.node().standing().leader()).isEmpty();
    other.close();
    other.runAlone(() -> assertThat(other.read("test", 1)).containsExactly("0"));
    other.loseJournal();
    other.start();
    assertLeadsWith(other, 500);
  }

  @Test
  void aRescuedClusterRepairsANodeWhileAnotherIsDown() throws Exception {
    start();
    BrokerNode rescued = nodes.getFirst();
    loseAllButTheJournalOf(rescued);
    rescued.runAlone(() -> rescued.publish("orders", 500, 600));
    start();
    leader().publish("orders", 600, 700);
    await().until(() -> nodes.stream().allMatch(node -> node.isCaughtUp(leader())));
    close();
    // Its Raft log begins in the middle, as after a purge.
    rescued.damage();

    rescued.start();
    nodes.getLast().start();

    assertLeadsWith(rescued, 700);
  }

  @Test
  void theJournalOfASingleBrokerFoundsACluster() throws Exception {
    BrokerNode single = nodes.getFirst();
    single.runAlone(() -> single.publish("orders", 0, 1_000));
    start();
    BrokerNode next = nodes.getLast();
    await().until(() -> single.broker().isPresent() && next.isCaughtUp(single));
    // As if it had ended between the copy and its first entry.
    next.close();
    next.loseRaftLog();
    next.start();
    await().until(() -> next.node().stats().caughtUp() && next.isCaughtUp(single));
    letLead(next);
    next.publish("orders", 1_000, 1_500);
    assertThat(next.read("orders", 1_500)).isEqualTo(texts(0, 1_500));
  }

  @Test
  void aDamagedJournalThatNoOtherNodeHasStays() throws Exception {
    BrokerNode single = nodes.getFirst();
    single.runAlone(() -> single.publish("orders", 0, 1_000));
    single.damage();
    single.start();
    awaitProblem(single, "damage");
    assertThat(single.hasJournal()).isTrue();
  }

  @Test
  void aClusterInWhichNoNodeIsHealthyServesWhatIsLeft() throws Exception {
    BrokerNode single = nodes.getFirst();
    single.useSmallJournal();
    single.runAlone(() -> {
      single.publish("orders", 0, 5_000);
      single.awaitCheckpoint();
    });
    single.damage();

    start();

    assertThat(leader().read("orders", 1_000)).startsWith("0").contains("1000");
    for (BrokerNode node : nodes) {
      awaitProblem(node, "journal is damaged");
      assertThat(node.foldersSetAside()).isZero();
    }
  }

  @Test
  void aNodeThatEndedDuringItsFirstCopyJoins() throws Exception {
    nodes.getLast().interruptCopy();
    start();
    leader().publish("orders", 0, 500);
    assertLeadsWith(nodes.getLast(), 500);
  }

  @Test
  void aNodeWithADamagedRaftLogJoinsAnew() throws Exception {
    start();
    BrokerNode leader = leader();
    leader.publish("orders", 0, 500);
    BrokerNode other = followerOf(leader);
    await().until(() -> other.isCaughtUp(leader));
    other.close();
    byte[] bytes = Files.readAllBytes(other.openLogFile());
    bytes[20] ^= 1;
    Files.write(other.openLogFile(), bytes);
    other.start();
    leader().publish("orders", 500, 1_000);
    assertLeadsWith(other, 1_000);
  }

  @Test
  void aNodeWhoseRaftLogHasLostItsEndJoinsAnew() throws Exception {
    start();
    BrokerNode leader = leader();
    BrokerNode other = followerOf(leader);
    leader.publish("orders", 0, 1);
    await().until(() -> other.isCaughtUp(leader));
    byte[] earlier = Files.readAllBytes(other.openLogFile());
    leader.publish("orders", 1, 500);
    await().until(() -> other.isCaughtUp(leader));
    other.close();
    Files.write(other.openLogFile(), earlier);
    other.start();
    leader().publish("orders", 500, 1_000);
    assertLeadsWith(other, 1_000);
  }

  @Test
  void allNodesStartAfterAPowerCutInTheMiddleOfAnEntry() throws Exception {
    start();
    BrokerNode leader = leader();
    leader.publish("orders", 0, 500);
    await().until(() -> nodes.stream().allMatch(node -> node.isCaughtUp(leader)));
    // The leader last: a new term would close the files.
    nodes.stream().filter(node -> !node.equals(leader)).forEach(BrokerNode::close);
    leader.close();
    for (BrokerNode node : nodes) {
      // The length of an entry of 2,048 bytes, its first bytes, and the zeros that were there.
      byte[] torn = Arrays.copyOf(new byte[] {(byte) 0x80, 0x10, 8, 1}, 4_096);
      Files.write(node.openLogFile(), torn, StandardOpenOption.APPEND);
    }
    start();
    assertThat(leader().read("orders", 500)).isEqualTo(texts(0, 500));
  }

  @Test
  void theJournalOfALostClusterFoundsANewOne() throws Exception {
    start();
    BrokerNode restored = nodes.getFirst();
    // The journal is from a later term than a new cluster begins with.
    letLead(nodes.getLast());
    loseAllButTheJournalOf(restored);

    start();
    leader().publish("orders", 500, 1_000);
    assertLeadsWith(nodes.getLast(), 1_000);
  }

  @Test
  @Tag("expects:cluster_journal_diverged")
  void theJournalOfALostClusterIsNotReplacedByThatOfANewOne() throws Exception {
    start();
    BrokerNode restored = nodes.getLast();
    loseAllButTheJournalOf(restored);

    nodes.forEach(BrokerNode::start);
    awaitProblem(restored, "is not from this cluster");
    // It does not keep the others from anything.
    letLead(nodes.get(1));
    restored.close();
    restored.runAlone(() -> assertThat(restored.read("orders", 500)).isEqualTo(texts(0, 500)));
  }

  @Test
  void theFounderServesOnceASecondNodeHasJoined() throws Exception {
    // Their journals keep the others out.
    for (BrokerNode other : nodes.subList(1, 3)) {
      other.runAlone(() -> other.publish("orders", 0, 1));
    }
    nodes.forEach(BrokerNode::start);
    BrokerNode founder = nodes.getFirst();
    awaitProblem(founder, "is waiting for a second one");
    awaitProblem(nodes.getLast(), "is not from this cluster");
    nodes.getLast().close();
    assertThat(founder.broker()).isEmpty();
    assertThat(founder.node().stats().caughtUp()).isFalse();

    nodes.getLast().wipe();
    nodes.getLast().start();
    leader().publish("orders", 0, 500);
    assertLeadsWith(nodes.getLast(), 500);
  }

  private void loseAllButTheJournalOf(BrokerNode kept) throws IOException {
    letLead(kept);
    kept.publish("orders", 0, 500);
    close();
    for (BrokerNode node : nodes) {
      if (node.equals(kept)) {
        node.forgetCluster();
      } else {
        node.wipe();
      }
    }
  }

  private static void awaitProblem(BrokerNode node, String text) {
    await()
        .untilAsserted(() -> assertThat(node.node().stats().problem().orElse("")).contains(text));
  }

  private static void assertLeadsWith(BrokerNode node, int orders) {
    letLead(node);
    assertThat(node.read("orders", orders)).isEqualTo(texts(0, orders));
  }

  private static void letLead(BrokerNode next) {
    await()
        .ignoreException(CompletionException.class)
        .until(() -> {
          next.node().change(new Change.MoveLeader(next.name())).join();
          return next.broker().isPresent();
        });
  }

  private static List<String> texts(int from, int to) {
    return IntStream.range(from, to).mapToObj(Integer::toString).toList();
  }
}
