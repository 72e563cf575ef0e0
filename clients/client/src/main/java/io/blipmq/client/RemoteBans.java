package io.blipmq.client;

import io.blipmq.api.AddedBan;
import io.blipmq.api.Ban;
import io.blipmq.api.Bans;
import io.blipmq.wire.Operations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The bans of a remote broker. Any thread that may wait. */
record RemoteBans(RemoteAdmin admin) implements Bans {
  @Override
  public AddedBan add(String login, String reason) {
    return admin.call(Operations.ADD_BAN, login, Optional.empty(), reason);
  }

  @Override
  public AddedBan add(String login, Duration duration, String reason) {
    return admin.call(Operations.ADD_BAN, login, Optional.of(duration), reason);
  }

  @Override
  public boolean remove(String login) {
    return admin.call(Operations.REMOVE_BAN, login);
  }

  @Override
  public List<Ban> list(String after, int max) {
    return admin.call(Operations.LIST_BANS, after, max);
  }
}
