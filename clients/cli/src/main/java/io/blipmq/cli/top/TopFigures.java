package io.blipmq.cli.top;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * What the broker has said of itself, each as its HTTP API has it.
 *
 * @param live the figures of this second
 * @param groups a page of groups
 * @param findings what is wrong
 * @param broker version, journal and the like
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
