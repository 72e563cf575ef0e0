/**
 * The process as a command sees it: streams, environment, terminal, signals and exit codes. It
 * knows no command.
 *
 * <pre>
 *   Shell ──▶ Interruption (Ctrl+C) ──▶ ReaderWatch ──▶ Pipe
 *   standard input ──▶ TextInput, Lines
 *   CommandException ──▶ Failure (one line on stderr) ──▶ ExitCode
 * </pre>
 */
@NullMarked
package io.blipmq.cli.shell;

import org.jspecify.annotations.NullMarked;
