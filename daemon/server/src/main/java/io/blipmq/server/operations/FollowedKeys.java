package io.blipmq.server.operations;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.port.LogRecord;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.JwtLogins;
import io.blipmq.gateway.connection.auth.Users;
import io.blipmq.server.config.ApiKeys;
import java.util.HashSet;
import java.util.Set;

/**
 * The logins of a cluster node that has no broker. It learns from the log whether keys were added
 * at run time, because those require a login even if the configuration has none. Only the leader
 * verifies them. The node's thread reports the log; any thread may call the rest.
 */
public final class FollowedKeys {
  private final Keys keys;
  private final Set<String> names = new HashSet<>();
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
    current = false;
  }

  public void read(LogRecord record) {
    if (record instanceof LogRecord.TablePut put && put.table().equals(BrokerTables.API_KEYS)) {
      names.add(put.key());
    } else if (record instanceof LogRecord.TableRemoved removed
        && removed.table().equals(BrokerTables.API_KEYS)) {
      names.remove(removed.key());
    } else {
      return;
    }
    if (current) {
      keys.addedOnLeader(!names.isEmpty());
    }
  }

  /** Notes that the whole local journal has been read. */
  public void journalRead() {
    keys.addedOnLeader(!names.isEmpty());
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
