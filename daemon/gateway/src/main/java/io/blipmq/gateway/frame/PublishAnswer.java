package io.blipmq.gateway.frame;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.core.topic.BatchListener;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.gateway.connection.PublishAnswers;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.ServerFrameEncoder;
import java.util.List;

/** The answer to a version 2 PUBLISH: CONFIRM if the client asked for one, or NACK. */
final class PublishAnswer extends PublishAnswers.Answer implements BatchListener {
  private final OutboundBuffer outbound;
  private final long correlationId;
  private int partition;
  private long firstOffset;
  private int count;
  private Durability durability = Durability.MEMORY;
  private List<Run> runs = List.of();

  PublishAnswer(
      PublishAnswers answers,
      OutboundBuffer outbound,
      long correlationId,
      int bytes,
      boolean inTurn) {
    super(answers, bytes, inTurn);
    this.outbound = outbound;
    this.correlationId = correlationId;
  }

  @Override
  public void confirmed(int partition, long firstOffset, int count, Durability durability) {
    this.partition = partition;
    this.firstOffset = firstOffset;
    this.count = count;
    this.durability = durability;
    super.confirmed(partition, firstOffset, count, durability);
  }

  @Override
  public void answered(List<Run> runs) {
    this.runs = runs;
    answered();
  }

  @Override
  protected void write() {
    ErrorCode refusal = refusal();
    if (refusal != null) {
      Nacks.encode(outbound, correlationId, refusal.number(), text());
    } else if (!runs.isEmpty()) {
      writeRuns();
    } else if (correlationId != 0) {
      ServerFrameEncoder.confirm(
          outbound.buffer(), correlationId, partition, firstOffset, count, durability);
    }
  }

  private void writeRuns() {
    for (Run run : runs) {
      ErrorCode refusal = run.refusal();
      if (refusal != null) {
        outbound
            .connection()
            .refused(Cause.of(refusal), run.count() + " of a batch: " + refusal.text());
      }
    }
    if (correlationId != 0 || runs.stream().anyMatch(run -> run.refusal() != null)) {
      var confirm = new ServerFrame.Confirm(runs.stream().map(PublishAnswer::run).toList());
      ServerFrameEncoder.encode(outbound.buffer(), correlationId, confirm);
    }
  }

  private static ServerFrame.Run run(Run run) {
    return new ServerFrame.Run(
        run.refusal() == null ? 0 : run.refusal().number(),
        run.partition(),
        run.firstOffset(),
        run.count(),
        run.durability());
  }
}
