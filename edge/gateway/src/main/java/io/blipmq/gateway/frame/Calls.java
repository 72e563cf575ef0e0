package io.blipmq.gateway.frame;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.core.Broker;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.Audit;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ScheduleTags;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Carries out the operations that CALL names. Runs on a virtual thread, and may block. */
record Calls(Broker broker, Access access, Audit audit, ClientConnection connection) {
  /** A RESULT frame ends after the row that reaches this size. */
  private static final int FRAME_BYTES = 256 << 10;

  /** Returns the frames that answer a call. */
  List<ServerFrame> answer(ClientFrame.Call call) {
    List<ServerFrame> frames = new ArrayList<>();
    List<Tags> rows = new ArrayList<>();
    long bytes = 0;
    for (Tags row : run(call.operation(), call.arguments())) {
      rows.add(row);
      bytes += row.encodedBytes();
      if (bytes >= FRAME_BYTES) {
        frames.add(new ServerFrame.Result(false, rows));
        rows.clear();
        bytes = 0;
      }
    }
    frames.add(new ServerFrame.Result(true, rows));
    return frames;
  }

  private ScheduleCalls schedules() {
    return new ScheduleCalls(broker.schedules(), access, audit, connection);
  }

  private List<Tags> run(String operation, Tags arguments) {
    return switch (operation) {
      case "group.settings" -> groupSettings(arguments.knowing());
      case "group.alter" -> alterGroup(arguments.knowing());
      case ScheduleTags.DECLARE -> schedules().declare(arguments);
      case ScheduleTags.DELETE -> schedules().delete(arguments);
      case ScheduleTags.FIND -> schedules().find(arguments);
      case ScheduleTags.LIST -> schedules().list(arguments);
      default ->
          throw new BlipException.InvalidRequest(
              "this broker does not support "
                  + operation.substring(0, Math.min(operation.length(), 100))
                  + "; upgrade it");
    };
  }

  private List<Tags> groupSettings(Tags arguments) {
    String pattern = arguments.require("pattern");
    if (!access.principal().permissions().mayWatch()) {
      access.subscribe(pattern);
    }
    return List.of(
        Tags.of(broker.admin().groupSettings(pattern, arguments.require("group")).toMap()));
  }

  private List<Tags> alterGroup(Tags arguments) {
    String pattern = arguments.require("pattern");
    String group = arguments.require("group");
    // A key that may subscribe sets these with its options anyway.
    access.subscribe(pattern);
    GroupSettings changes = GroupSettings.of(arguments.texts());
    broker.blockingAdmin().alterGroup(pattern, group, changes);
    audit.changed(
        connection,
        "group.altered",
        pattern,
        Map.of("group", group, "settings", changes.toMap().toString()));
    return List.of();
  }
}
