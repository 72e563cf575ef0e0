package io.blipmq.server.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.LayoutBase;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.joran.spi.ConsoleTarget;
import ch.qos.logback.core.spi.ContextAwareBase;
import org.slf4j.LoggerFactory;

/**
 * Configures Logback in code. Only the command line registers it as a service, so that a program
 * with an embedded broker keeps its own logging.
 */
@ConfiguratorRank(value = ConfiguratorRank.CUSTOM_HIGH_PRIORITY)
public class LogSetup extends ContextAwareBase implements Configurator {
  private static final String OVERRIDE = "logback.configurationFile";

  /** Called by Logback. */
  public LogSetup() {}

  /** Sends warnings to standard error, which suits any command until {@link #daemon} is called. */
  @Override
  public ExecutionStatus configure(LoggerContext context) {
    if (System.getProperty(OVERRIDE) != null) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    set(context, ConsoleTarget.SystemErr, Level.WARN, new LineLayout());
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  /** From now on lines of this level and above go to standard output, as text or JSON. */
  public static void daemon(String level, boolean json) {
    boolean ours = System.getProperty(OVERRIDE) == null;
    if (ours && LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      context.getLogger(Logger.ROOT_LOGGER_NAME).detachAndStopAllAppenders();
      LayoutBase<ILoggingEvent> layout = json ? new JsonLayout() : new LineLayout();
      set(context, ConsoleTarget.SystemOut, Level.toLevel(level), layout);
    }
  }

  private static void set(
      LoggerContext context, ConsoleTarget target, Level level, LayoutBase<ILoggingEvent> layout) {
    layout.setContext(context);
    layout.start();
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setLayout(layout);
    encoder.start();
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setContext(context);
    appender.setName("console");
    appender.setTarget(target.getName());
    appender.setEncoder(encoder);
    appender.start();
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.addAppender(appender);
    root.setLevel(level);
    context.getLogger("io.netty").setLevel(Level.WARN);
    // Ratis logs warnings with stack traces for events that are normal while a cluster forms.
    boolean details = Level.DEBUG.isGreaterOrEqual(level);
    context.getLogger("org.apache.ratis").setLevel(details ? Level.INFO : Level.ERROR);
    // This class logs a stack trace for a request to a stopped node; the caller handles that.
    context.getLogger("org.apache.ratis.grpc.client.GrpcClientRpc").setLevel(Level.OFF);
  }
}
