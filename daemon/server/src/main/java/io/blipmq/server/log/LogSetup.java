package io.blipmq.server.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.LayoutBase;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.joran.spi.ConsoleTarget;
import ch.qos.logback.core.spi.ContextAwareBase;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/**
 * Configures Logback in code. Only the command line registers it as a service, so that a program
 * with an embedded broker keeps its own logging.
 */
@ConfiguratorRank(value = ConfiguratorRank.CUSTOM_HIGH_PRIORITY)
public class LogSetup extends ContextAwareBase implements Configurator {
  private static final String OVERRIDE = "logback.configurationFile";
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /** Called by Logback. */
  public LogSetup() {}

  /** Sends warnings to standard error, which suits any command until {@link #daemon} is called. */
  @Override
  public ExecutionStatus configure(LoggerContext context) {
    if (System.getProperty(OVERRIDE) != null) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setTarget(ConsoleTarget.SystemErr.getName());
    set(context, appender, Level.WARN, new LineLayout());
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  /**
   * From now on lines of this level and above go to standard output, as text or JSON.
   *
   * @return the number of lines that have been dropped because nobody read them
   */
  public static LongSupplier daemon(String level, boolean json) {
    boolean ours = System.getProperty(OVERRIDE) == null;
    if (!ours || !(LoggerFactory.getILoggerFactory() instanceof LoggerContext context)) {
      return () -> 0;
    }
    context.getLogger(Logger.ROOT_LOGGER_NAME).detachAndStopAllAppenders();
    LayoutBase<ILoggingEvent> layout = json ? new JsonLayout() : new LineLayout();
    // Not System.out, which hides failures, and whose lock a blocked write would hold.
    LogOutput output =
        LogOutput.open(
            new FileOutputStream(FileDescriptor.out),
            PATIENCE,
            lines -> droppedNotice(context, layout, lines));
    // style: the JVM starts this thread when it exits
    Runtime.getRuntime().addShutdownHook(new Thread(output::close, "blipmq-log-close"));
    OutputStreamAppender<ILoggingEvent> appender = new OutputStreamAppender<>();
    appender.setContext(context);
    appender.setOutputStream(output);
    set(context, appender, Level.toLevel(level), layout);
    return output::droppedLines;
  }

  private static String droppedNotice(
      LoggerContext context, LayoutBase<ILoggingEvent> layout, long lines) {
    Logger logger = context.getLogger(LogOutput.class);
    String message = "event=log_lines_dropped lines={}";
    return layout.doLayout(
        new LoggingEvent(Logger.FQCN, logger, Level.WARN, message, null, new Object[] {lines}));
  }

  private static void set(
      LoggerContext context,
      OutputStreamAppender<ILoggingEvent> appender,
      Level level,
      LayoutBase<ILoggingEvent> layout) {
    layout.setContext(context);
    layout.start();
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setLayout(layout);
    encoder.start();
    appender.setContext(context);
    appender.setName("console");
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
    if (!details) {
      appender.addFilter(new StoppingNodeFilter());
    }
  }
}
