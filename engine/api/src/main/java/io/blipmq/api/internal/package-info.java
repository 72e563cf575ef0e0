/**
 * Utilities and interfaces that BlipMQ's own modules share. This package is not part of the API and
 * may change in any release.
 *
 * <pre>
 *   text       Printable, ShellCommand, Plural, HostPort, LineBudget
 *   TLS        PemFiles ──▶ KeyEncodings; Renewing ──▶ FileStamps
 *   journals   BackupSource ──▶ BackupDownload ──▶ IncomingJournal ──▶ JournalFiles, FolderLock
 *              BackupDownload ──▶ RecordCheck ──▶ JournalFraming
 *   brokers    Providers, BrokerTables, RetainedSource
 *   bridges    BridgeHost, BridgeClient, Patterns
 *   jobs       IdMarks
 *   codecs     CodecProvider, ByReference
 *   consumers  Puller ──▶ WorkTracker ──▶ CancelSignals; UncaughtExceptions
 *   threads    LibraryThreads ──▶ BrokerThread; Listeners; GuardedBy, NonBlocking, WaitCheck
 * </pre>
 *
 * <p>It depends on the JDK alone, so that every package may use it, {@code io.blipmq.api} included.
 */
@NullMarked
package io.blipmq.api.internal;

import org.jspecify.annotations.NullMarked;
