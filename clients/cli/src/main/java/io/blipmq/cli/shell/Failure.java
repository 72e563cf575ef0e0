package io.blipmq.cli.shell;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Printable;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An error as it leaves the process: one line on standard error, and an exit code.
 *
 * @param exitCode see {@link ExitCode}
 * @param name the error's name in docs/internals/protocol.md, or one of this command's own
 * @param code the stable number of {@link io.blipmq.api.ErrorCode}, 0 where it has none
 * @param text one line: what happened, and what to do
 */
public record Failure(int exitCode, String name, int code, String text) {

  public static Failure usage(String text) {
    return new Failure(ExitCode.USAGE, "usage", 0, oneLine(text));
  }

  public static Failure of(Throwable error) {
    return switch (error) {
      case BlipException e ->
          new Failure(
              exitCode(e), e.code().text(), e.code().number(), oneLine(e.getMessage() + hint(e)));
      case CommandException e -> ofCommand(e);
      case NoSuchFileException e -> file(e.getFile() + ": no such file");
      case AccessDeniedException e -> file(e.getFile() + ": permission denied");
      case DirectoryNotEmptyException e -> file(e.getFile() + ": the folder is not empty");
      case FileAlreadyExistsException e -> file(e.getFile() + ": the file exists already");
      case NotDirectoryException e -> file(e.getFile() + ": not a folder");
      case FileSystemException e -> file(e.getFile() + ": " + e.getReason());
      case IOException e -> file(TlsAdvice.addTo("input or output failed: " + e.getMessage()));
      case InterruptedException e ->
          new Failure(ExitCode.SIGNAL_BASE + 2, "interrupted", 0, "interrupted");
      default -> unexpected(error);
    };
  }

  public void print(PrintStream err, boolean json) {
    if (!json) {
      err.println("blipmq: " + text);
      return;
    }
    var line = new JsonWriter();
    line.beginObject().name("error").value(name);
    if (code != 0) {
      line.name("code").value(code);
    }
    line.name("message").value(text).name("exit").value(exitCode).endObject();
    err.println(line);
  }

  private static Failure ofCommand(CommandException error) {
    String name = error.exitCode() == ExitCode.USAGE ? "usage" : "failed";
    if (error.getCause() instanceof BlipException cause) {
      return new Failure(
          error.exitCode(),
          cause.code().text(),
          cause.code().number(),
          oneLine(error.getMessage()));
    }
    return new Failure(error.exitCode(), name, 0, oneLine(error.getMessage()));
  }

  private static Failure file(String text) {
    return new Failure(ExitCode.FAILED, "input/output", 0, oneLine(text));
  }

  private static Failure unexpected(Throwable error) {
    String what =
        error.getMessage() == null ? error.getClass().getSimpleName() : error.getMessage();
    return new Failure(
        ExitCode.FAILED,
        "internal",
        0,
        oneLine(what + " (unexpected; add --debug for the stack trace)"));
  }

  public static int exitCode(BlipException error) {
    return switch (error.code()) {
      case INVALID_REQUEST -> ExitCode.USAGE;
      case UNAUTHENTICATED, NOT_PERMITTED -> ExitCode.DENIED;
      case DISCONNECTED -> ExitCode.UNREACHABLE;
      case TOPIC_NOT_FOUND,
          SUBSCRIPTION_NOT_FOUND,
          TIMEOUT,
          CONFLICT,
          TOO_LARGE,
          NOT_LEADER,
          BAD_PAYLOAD,
          QUEUE_FULL,
          CLOSED,
          STORAGE_FAILED,
          SHUTTING_DOWN,
          STORAGE_FULL ->
          ExitCode.FAILED;
    };
  }

  /** Returns advice for the command line, unless the error's message already contains it. */
  private static String hint(BlipException error) {
    String text = String.valueOf(error.getMessage());
    return switch (error.code()) {
      case DISCONNECTED -> {
        Optional<String> tls = TlsAdvice.after(text);
        if (tls.isPresent()) {
          yield tls.get();
        }
        if (text.contains("--addr")) {
          yield "";
        }
        if (text.contains("is not the leader")) {
          yield "; check the cluster with `blipmq cluster`, or raise --connect-timeout";
        }
        if (text.contains("the broker refused the connection")) {
          yield "";
        }
        yield text.contains("blipmq start")
            ? "; --addr selects another broker"
            : "; is a broker running there? Start one with `blipmq start`, or set --addr";
      }
      case UNAUTHENTICATED ->
          text.contains("token")
              ? "; put a valid token into the file that --token-file names"
              : "; set BLIPMQ_API_KEY to one of the broker's allowed_api_keys (users with passwords"
                  + " log in only over MQTT and Redis)";
      case TOO_LARGE ->
          text.contains("max_message_size_bytes")
              ? ""
              : "; split it, or raise max_message_size_bytes in the broker's configuration";
      case INVALID_REQUEST,
          NOT_PERMITTED,
          TOPIC_NOT_FOUND,
          SUBSCRIPTION_NOT_FOUND,
          TIMEOUT,
          CONFLICT,
          NOT_LEADER,
          BAD_PAYLOAD,
          QUEUE_FULL,
          CLOSED,
          STORAGE_FAILED,
          SHUTTING_DOWN,
          STORAGE_FULL ->
          "";
    };
  }

  public static String oneLine(@Nullable String text) {
    return text == null ? "" : Printable.of(text.strip().replaceAll("\\s*[\\r\\n]+\\s*", " "));
  }
}
