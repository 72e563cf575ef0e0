package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.topic.table.Table;
import io.blipmq.gateway.connection.Mailbox;
import java.util.concurrent.TimeUnit;

/**
 * Writes the packet identifiers of {@link OutgoingPublishes} to the journal, as <i>notes</i>. A
 * refused write is retried after a second, as long as the connection lasts. Used on the
 * connection's event loop, except for the journal's callbacks.
 */
final class PacketIdJournal {
  private static final long RETRY_MILLIS = 1_000;

  private final Peer peer;
  private final Session session;
  private final OutgoingPublishes owner;
  private boolean ended;

  PacketIdJournal(Peer peer, Session session, OutgoingPublishes owner) {
    this.peer = peer;
    this.session = session;
    this.owner = owner;
  }

  /** Returns whether a delivery's packet identifier must be journaled before it is sent. */
  boolean needs(InFlight one) {
    return SessionStore.isNoted(session, one);
  }

  /** Writes a delivery's current state to the journal, and calls back once it is stored. */
  void note(InFlight one) {
    try {
      peer.hub().store().put(session, one, new Note(one));
      if (one.state == InFlight.State.RECEIVED) {
        // Settle after this write, so a restart that finds it settled also finds it received.
        OutgoingPublishes.settle(one);
      }
    } catch (BlipException e) {
      later(() -> note(one), one);
    }
  }

  /** Journals a delivery together with its message, which the engine will no longer hold. */
  void keep(InFlight one) {
    if (needs(one) && one.state != InFlight.State.DONE) {
      try {
        peer.hub().store().put(session, one, Table.NOBODY);
      } catch (BlipException e) {
        // There is no memory for the message, so the earlier entry without it stays.
      }
    }
  }

  /** Frees the packet identifier. At QoS 2, waits until no restart can redeliver the message. */
  void free(InFlight one) {
    SessionFeed feed = one.feed;
    if (!needs(one) || feed == null) {
      forget(one);
      return;
    }
    feed.consumer().afterRecorded(new Recorded(one));
  }

  /** Frees the packet identifier immediately. */
  void forget(InFlight one) {
    session.window.remove(one);
    peer.hub().store().remove(session, one);
  }

  /** Ignores further callbacks, because the connection has ended. */
  void end() {
    ended = true;
  }

  private void later(Runnable what, InFlight one) {
    Runnable unlessOver =
        () -> {
          if (!ended && session.window.get(one.packetId) == one) {
            what.run();
          }
        };
    var ignored = peer.executor().schedule(unlessOver, RETRY_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Reports that the journal has stored a delivery's state. Its listener runs on any thread. */
  private final class Note extends Mailbox.Letter implements MessageLog.AppendListener {
    private final InFlight one;

    Note(InFlight one) {
      this.one = one;
    }

    @Override
    public void appended(Durability durability) {
      peer.mailbox().post(this);
    }

    @Override
    public void failed(BlipException reason) {
      later(() -> note(one), one);
    }

    @Override
    protected void read() {
      if (!ended) {
        owner.noted(one);
      }
    }
  }

  /** Reports that the journal has a settlement. Its listener methods run on any thread. */
  private final class Recorded extends Mailbox.Letter implements RecordedListener {
    private final InFlight one;

    Recorded(InFlight one) {
      this.one = one;
    }

    @Override
    public void recorded() {
      peer.mailbox().post(this);
    }

    @Override
    public void failed(BlipException reason) {
      later(() -> free(one), one);
    }

    @Override
    protected void read() {
      if (!ended) {
        forget(one);
        owner.freed();
      }
    }
  }
}
