package io.blipmq.journal;

/** A journal without threads on a simulated disk. One thread. */
public final class SteppedJournal {
  private final Journal journal;
  private final SimulationDisk disk;

  private SteppedJournal(Journal journal, SimulationDisk disk) {
    this.journal = journal;
    this.disk = disk;
  }

  public static SteppedJournal open(JournalConfig config, SimulationDisk disk) {
    return new SteppedJournal(Journal.openStepped(config, disk), disk);
  }

  public Journal journal() {
    return journal;
  }

  public SimulationDisk disk() {
    return disk;
  }

  /** Stores what waits; false if nothing does. */
  public boolean stepWriter() {
    return journal.stepWriter();
  }

  /** Reads one page or looks for space once; false if nothing of that waits. */
  public boolean stepReading() {
    return journal.stepReading();
  }

  /** Syncs what was written, if anything was. */
  public boolean stepSync() {
    return journal.stepSync();
  }
}
