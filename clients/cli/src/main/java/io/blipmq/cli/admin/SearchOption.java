package io.blipmq.cli.admin;

import io.blipmq.cli.command.HttpApi;
import java.util.Map;
import picocli.CommandLine.Option;

/** The option that narrows a list of clients. */
final class SearchOption {
  @Option(
      names = "--search",
      paramLabel = "TEXT",
      description = "List only those whose client ID or login contains this text, in any case.")
  private String text = "";

  /** Returns the path of a list with the search. */
  String in(String path) {
    return text.isEmpty() ? path : HttpApi.query(path, Map.of("search", text));
  }
}
