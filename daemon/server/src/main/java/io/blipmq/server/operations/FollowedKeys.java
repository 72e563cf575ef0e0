package io.blipmq.server.operations;

import io.blipmq.api.Ban;
import io.blipmq.api.BlipException;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.table.BanList;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.JwtLogins;
import io.blipmq.gateway.connection.auth.Users;
import io.blipmq.server.config.ApiKeys;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The logins of a cluster node that has no broker. It learns from the log whether keys were added
 * at run time, because those require a login even if the configuration has none. Only the leader
 * verifies them. It also learns the bans, for the requests that the node answers itself. The node's
 * thread reports the log; any thread may call the rest.
 */
public final class FollowedKeys {
  private final Keys keys;
  private final Set<String> names = new HashSet<>();
  private final Map<String, Ban> bans = new HashMap<>();

  /** The logins whose bans may have changed since they were last applied. */
  private final Set<String> changed = new HashSet<>();

  private boolean current;
  private volatile boolean known;

  public FollowedKeys(ApiKeys configured, Users users, JwtLogins jwts) {
    keys = new Keys(configured, users, jwts);
  }

  public Authenticator authenticator() {
    return keys;
  }

  /** Begins a new reading of the journal. The last result stays in force meanwhile. */
  public void begin() {
    names.clear();
    changed.addAll(bans.keySet());
    bans.clear();
    current = false;
  }

  public void read(LogRecord record) {
    switch (record) {
      case LogRecord.TablePut put when put.table().equals(BrokerTables.API_KEYS) ->
          names.add(put.key());
      case LogRecord.TableRemoved removed when removed.table().equals(BrokerTables.API_KEYS) ->
          names.remove(removed.key());
      case LogRecord.TablePut put when put.table().equals(BanList.TABLE) -> {
        bans.put(put.key(), BanList.decode(put.key(), put.value()));
        changed.add(put.key());
      }
      case LogRecord.TableRemoved removed when removed.table().equals(BanList.TABLE) -> {
        bans.remove(removed.key());
        changed.add(removed.key());
      }
      default -> {
        return;
      }
    }
    if (current) {
      apply();
    }
  }

  private void apply() {
    keys.addedOnLeader(!names.isEmpty());
    changed.forEach(login -> keys.bans().set(login, bans.get(login)));
    changed.clear();
  }

  /** Notes that the whole local journal has been read. */
  public void journalRead() {
    apply();
    current = true;
    known = true;
  }

  /** Throws {@link BlipException.ShuttingDown} while the unread journal may hold the only keys. */
  public void refuseIfUnknown() {
    if (!known && !keys.required()) {
      throw new BlipException.ShuttingDown("this node has not read its journal yet; try again");
    }
  }
}
