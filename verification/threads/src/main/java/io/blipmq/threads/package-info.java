/**
 * Checks the layer of the Java library that calls an application's code. Three drivers run the same
 * kind of program and apply the same rules.
 *
 * <pre>
 *   ContractIT (all combinations) ─┐
 *   interleavings (tiny, in Fray) ─┼─▶ Program ─▶ Execution ─▶ Publishers ─▶ Site
 *   Stress (large, for long) ──────┘                  │                       │
 *                                                  Ledger ◀─── Handler ◀─── Readers
 * </pre>
 *
 * <p>The rules are in {@code Ledger}, and {@code Program} says which of them the manual promises
 * for a combination. The classes that run only under Fray are test code.
 */
@NullMarked
package io.blipmq.threads;

import org.jspecify.annotations.NullMarked;
