package io.blipmq.cli.command;

import java.util.Objects;
import picocli.CommandLine.IVersionProvider;

/** The version of this build, read from the jar's manifest. */
public final class Version implements IVersionProvider {
  @Override
  public String[] getVersion() {
    String version = Version.class.getPackage().getImplementationVersion();
    return new String[] {"blipmq " + Objects.requireNonNullElse(version, "(not packaged)")};
  }
}
