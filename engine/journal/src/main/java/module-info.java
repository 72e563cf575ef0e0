/** The write-ahead log on a local disk. */
@SuppressWarnings("module") // internal: exported only to modules that are compiled later
module io.blipmq.journal {
  requires transitive io.blipmq.core;
  requires static org.jspecify;

  exports io.blipmq.journal to
      io.blipmq.cli,
      io.blipmq.cluster,
      io.blipmq.ratis,
      io.blipmq.server;
  exports io.blipmq.journal.format to
      io.blipmq.cli,
      io.blipmq.cluster,
      io.blipmq.ratis,
      io.blipmq.server;
  exports io.blipmq.journal.recovery to
      io.blipmq.cli,
      io.blipmq.cluster,
      io.blipmq.ratis,
      io.blipmq.server;
  exports io.blipmq.journal.segment to
      io.blipmq.cli,
      io.blipmq.cluster,
      io.blipmq.ratis,
      io.blipmq.server;
  exports io.blipmq.journal.tool to
      io.blipmq.cli,
      io.blipmq.cluster,
      io.blipmq.ratis,
      io.blipmq.server;

  provides io.blipmq.core.port.MessageLogProvider with
      io.blipmq.journal.JournalProvider;
}
