package io.blipmq.cli;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Lays out help pages: the description, the command's own options, then notes and examples. Global
 * options appear only on the page of {@code blipmq} itself. Stateless.
 */
final class HelpPages {
  private static final List<String> SECTIONS =
      List.of(
          UsageMessageSpec.SECTION_KEY_SYNOPSIS_HEADING,
          UsageMessageSpec.SECTION_KEY_SYNOPSIS,
          UsageMessageSpec.SECTION_KEY_DESCRIPTION,
          UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING,
          UsageMessageSpec.SECTION_KEY_COMMAND_LIST,
          UsageMessageSpec.SECTION_KEY_PARAMETER_LIST_HEADING,
          UsageMessageSpec.SECTION_KEY_PARAMETER_LIST,
          UsageMessageSpec.SECTION_KEY_OPTION_LIST_HEADING,
          UsageMessageSpec.SECTION_KEY_OPTION_LIST,
          UsageMessageSpec.SECTION_KEY_FOOTER);

  /** The commands on the page of {@code blipmq}, the most common first. */
  private static final List<Section> COMMANDS =
      List.of(
          new Section("Publish and subscribe", "start pub sub request pubfile import"),
          new Section("Topics and groups", "topics groups seek unsub retained delayed"),
          new Section("Failed messages", "dead-letters resend"),
          new Section("Jobs", "job jobs schedules"),
          new Section("Monitoring", "stats top explain connections connectors audit"),
          new Section(
              "Administration", "settings keys bans passwd sessions cluster backup restore wal"),
          new Section("Other commands", "bench completion version help"));

  private record Section(String heading, String commands) {}

  private static final String OWN = "%nOptions:%n";
  private static final String SHARED =
      "\nFor global options (--addr, --api-key, --tls, --json, ...), see blipmq --help\n";

  private HelpPages() {}

  /** Sets up the page of {@code blipmq} and those of its commands. */
  static void layOut(CommandLine root) {
    root.setHelpSectionKeys(SECTIONS);
    layOutAll(root);
    root.getCommandSpec()
        .usageMessage()
        .optionListHeading("%nGlobal options:%n")
        .commandListHeading("");
    // Unlike the setter, this leaves the pages of the commands alone.
    root.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, HelpPages::commands);
    root.getSubcommands()
        .forEach((name, command) -> {
          if (name.equals("start")) { // its page explains what the global options mean there
            command.getCommandSpec().usageMessage().optionListHeading(OWN);
          } else {
            leaveOutShared(command);
          }
        });
  }

  private static String commands(Help help) {
    var text = new StringBuilder();
    Map<String, CommandLine> all = help.commandSpec().subcommands();
    for (Section section : COMMANDS) {
      text.append('\n').append(section.heading()).append(":\n");
      for (String name : section.commands().split(" ", -1)) {
        CommandLine command = all.get(name);
        if (command != null) {
          String description = command.getCommandSpec().usageMessage().description()[0];
          text.append("  %-13s %s\n".formatted(name, description));
        }
      }
    }
    return text.toString();
  }

  private static void layOutAll(CommandLine command) {
    command
        .getCommandSpec()
        .usageMessage()
        .abbreviateSynopsis(true)
        .commandListHeading("%nCommands:%n")
        .parameterListHeading("%n");
    command.getSubcommands().values().forEach(HelpPages::layOutAll);
  }

  private static void leaveOutShared(CommandLine command) {
    Map<String, IHelpSectionRenderer> sections = new HashMap<>(command.getHelpSectionMap());
    sections.put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, HelpPages::ownOptions);
    command.setHelpSectionMap(sections);
  }

  private static String ownOptions(Help help) {
    List<OptionSpec> own =
        help.commandSpec().options().stream()
            .filter(option -> !option.inherited() && !option.usageHelp() && !option.versionHelp())
            .toList();
    return (own.isEmpty() ? "" : OWN.formatted() + help.optionListExcludingGroups(own)) + SHARED;
  }
}
