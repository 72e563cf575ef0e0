package io.blipmq.gateway.mqtt;

/**
 * Builds table keys from a client identifier and a second part, separated by NUL, which no client
 * identifier contains.
 */
final class TableKeys {
  private static final char SEPARATOR = '\0';

  private TableKeys() {}

  static String of(String clientId, String part) {
    return clientId + SEPARATOR + part;
  }

  static String of(String clientId, int packetId) {
    return of(clientId, Integer.toString(packetId));
  }

  static String clientId(String key) {
    return key.substring(0, key.indexOf(SEPARATOR));
  }

  static String part(String key) {
    return key.substring(key.indexOf(SEPARATOR) + 1);
  }
}
