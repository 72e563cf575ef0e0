package io.blipmq.compatibility;

import java.io.BufferedReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The beginning of an event stream, up to its first message.
 *
 * @param fields the fields in their order, without the values that vary
 * @param data the data of the events, one to a line
 */
record Events(List<String> fields, String data, String lastId) {
  static Events read(BufferedReader stream) throws IOException {
    List<String> fields = new ArrayList<>();
    List<String> data = new ArrayList<>();
    String lastId = "";
    for (String line = stream.readLine(); line != null; line = stream.readLine()) {
      if (line.startsWith("id:")) {
        lastId = line.substring("id:".length()).strip();
        fields.add(lastId.matches("-?\\d*") ? line : "id: opaque");
      } else if (line.startsWith("data:")) {
        data.add(line.substring("data:".length()).strip());
        // Released packages recognize a message by the space.
        if (line.startsWith("data: ")) {
          fields.add("message");
          break;
        }
        fields.add("data");
      } else if (!line.isEmpty() && !line.startsWith(":")) {
        fields.add(line);
      }
    }
    return new Events(fields, String.join("\n", data), lastId);
  }
}
