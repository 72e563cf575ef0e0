package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.wire.ServerFrame;
import java.util.List;

/** Receives the events of a {@link Connection}, except responses to requests. Event loop only. */
interface ConnectionListener extends FailureListener {
  /** The broker has responded to the publish frame with this sequence number. */
  void confirmed(long sequence, List<ServerFrame.Run> runs);

  /** The broker has refused the whole publish frame with this sequence number. */
  void refused(long sequence, BlipException reason);

  /**
   * The node has refused a request because it is not the leader. That request has already been
   * failed.
   *
   * @param leader the leader's address, or the reason why it is unknown
   */
  void notLeader(String leader);

  /** Returns the visitor for the deliveries of DELIVER frames. */
  ConsumerRegistry deliveries();

  /** A CURSOR, REVOKED, CANCELED, CLOSED or GOODBYE frame has arrived. */
  void received(ServerFrame frame);

  /** All frames of one read have been handled. */
  void readComplete();

  /** The socket is writable again. */
  void writable();

  /** The connection ended. Called once. */
  void lost(ConnectFailure why);
}
