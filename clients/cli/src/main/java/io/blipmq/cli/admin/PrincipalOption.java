package io.blipmq.cli.admin;

import java.util.Map;
import picocli.CommandLine.Option;

/** The option that chooses among the logins that use one client ID. */
final class PrincipalOption {
  @Option(
      names = "--principal",
      paramLabel = "NAME",
      description = "The client's login, if several logins use its client ID.")
  private String name = "";

  Map<String, String> parameters() {
    return name.isEmpty() ? Map.of() : Map.of("principal", name);
  }
}
