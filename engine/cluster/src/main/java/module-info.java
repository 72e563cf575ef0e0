/** The replicated log of a cluster. */
@SuppressWarnings("module") // internal: exported only to modules that are compiled later
module io.blipmq.cluster {
  requires transitive io.blipmq.journal;
  requires static org.jspecify;

  exports io.blipmq.cluster to
      io.blipmq.cli,
      io.blipmq.ratis,
      io.blipmq.server;

  uses io.blipmq.cluster.ReplicatorProvider;
}
