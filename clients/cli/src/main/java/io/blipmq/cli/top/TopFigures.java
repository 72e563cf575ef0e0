package io.blipmq.cli.top;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The broker's statistics, as its HTTP API returns them.
 *
 * @param live the statistics of this second
 * @param groups a page of groups
 * @param findings the report of {@code explain}
 * @param broker the version, the journal and other details
 */
record TopFigures(JsonNode live, JsonNode groups, JsonNode findings, JsonNode broker) {
  String json() {
    return JsonMapper.shared()
            .createObjectNode()
            .setAll(
                java.util.Map.of(
                    "live", live, "groups", groups, "findings", findings, "broker", broker))
        + "\n";
  }
}
