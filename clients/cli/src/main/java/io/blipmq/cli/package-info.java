/**
 * The {@code blipmq} command: it starts the daemon, and publishes, receives and administers from a
 * shell.
 *
 * <pre>
 *   Main ─┬─▶ CommandLines ──▶ ArgumentFiles, every command
 *         ├─▶ Training
 *         └─▶ DirectStart, StartCommand ──▶ Daemon
 *
 *   imports run: this package ──▶ admin, messages, top, storage, cluster ──▶ command ──▶ shell
 *                admin ──▶ messages, this package ──▶ host
 * </pre>
 *
 * <p>{@link io.blipmq.cli.Main} creates the {@link io.blipmq.cli.shell.Shell} of the process. All
 * other code receives that shell and uses neither {@code System.in} nor {@code System.out}, so that
 * tests run whole commands in memory. A command runs on the main thread from start to end. The
 * first SIGINT or SIGTERM interrupts that thread, which then finishes what it had begun (confirms,
 * acknowledgements) within a bounded time; the second ends the process at once.
 *
 * <p>Standard output carries data and nothing else; notices and errors go to standard error, one
 * line each. Text goes out in UTF-8 whatever the locale; payloads go out as they are.
 */
@NullMarked
package io.blipmq.cli;

import org.jspecify.annotations.NullMarked;
