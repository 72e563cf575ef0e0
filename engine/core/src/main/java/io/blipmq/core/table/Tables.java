package io.blipmq.core.table;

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
  /** The table of retained messages, by topic. A topic that has one does not go by itself. */
  public static final String RETAINED = BrokerTables.RETAINED;

  private final EngineServices services;
  private final Map<String, Table> tables = new ConcurrentHashMap<>();
  private final RetainedStore retained;

  /** Creates the tables of a broker, all empty. */
  public Tables(EngineServices services) {
    this.services = services;
    this.retained = new RetainedStore(table(RETAINED));
  }

  /** Returns the store that writes to the table {@link #RETAINED}. */
  public RetainedStore retained() {
    return retained;
  }

  /** The table of that name, empty at first. */
  public Table table(String name) {
    return tables.computeIfAbsent(name, key -> new Table(key, services));
  }

  /** Takes over what the log says. */
  public void recover(LogRecord.TablePut put) {
    table(put.table()).recover(put.key(), put.value());
  }

  /** Takes over what the log says. */
  public void recover(LogRecord.TableRemoved removed) {
    table(removed.table()).recover(removed.key(), null);
  }

  /** What a checkpoint has to write down, each table by itself, a slice at a time. */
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

    /** Appends the next one; false if it was the last. */
    public boolean next(Consumer<LogRecord> log) {
      last = table.checkpoint(last, log);
      return last != null;
    }
  }
}
