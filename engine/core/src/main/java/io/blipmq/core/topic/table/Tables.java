package io.blipmq.core.topic.table;

import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.EngineServices;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The tables of a broker by name. Any thread. */
public final class Tables {
  /**
   * The table of retained messages, by topic. A topic that has one is not deleted automatically.
   */
  public static final String RETAINED = BrokerTables.RETAINED;

  private final EngineServices services;
  private final Map<String, Table> tables = new ConcurrentHashMap<>();
  private final RetainedStore retained;
  private final BanList bans;

  /** Creates the tables of a broker, all empty. */
  public Tables(EngineServices services) {
    this.services = services;
    this.retained = new RetainedStore(table(RETAINED), services.clock());
    this.bans = new BanList(table(BanList.TABLE));
  }

  /** Returns the list that writes to the table {@link BanList#TABLE}. */
  public BanList bans() {
    return bans;
  }

  /** Returns the store that writes to the table {@link #RETAINED}. */
  public RetainedStore retained() {
    return retained;
  }

  /** Returns the table of that name, and creates it if it is missing. */
  public Table table(String name) {
    return tables.computeIfAbsent(name, key -> new Table(key, services));
  }

  /** Replays a put. */
  public void recover(LogRecord.TablePut put) {
    table(put.table()).recover(put.key(), put.value());
  }

  /** Replays a removal. */
  public void recover(LogRecord.TableRemoved removed) {
    table(removed.table()).recover(removed.key(), null);
  }

  /** Returns one checkpoint writer for each table, which writes a slice at a time. */
  public List<Slices> checkpoint() {
    List<Slices> all = new ArrayList<>();
    tables.values().forEach(table -> all.add(new Slices(table)));
    return all;
  }

  /** The slices of one table. One thread. */
  public static final class Slices {
    private final Table table;
    private @Nullable String last;

    Slices(Table table) {
      this.table = table;
    }

    /** Appends the next slice; returns false if it was the last. */
    public boolean next(Consumer<LogRecord> log) {
      last = table.checkpoint(last, log);
      return last != null;
    }
  }
}
