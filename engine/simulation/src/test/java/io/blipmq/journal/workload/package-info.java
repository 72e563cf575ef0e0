/**
 * The simulation's clients for jobs over HTTP and on connections, lists, streams, schedules,
 * subscribers, pattern topics and history in pages, each with its model.
 *
 * <p>A client cannot always know what happened: an answer may be lost in a crash, and a backoff has
 * jitter. So a model keeps the set of states that are possible. The broker's answer must be in that
 * set (<i>truth</i>), and then narrows it. A job that is certainly ready must reach a free worker
 * (<i>progress</i>).
 *
 * <p>What must go away is checked too: {@code AgingWorkload} holds a topic and its readers to upper
 * bounds, and {@code Overdue} gives the broker the time that it needs to meet them.
 *
 * <p>To add an action for jobs, write a method that calls the broker and moves the affected {@code
 * JobCopy} objects, and register it in {@code addActions} of {@code JobProducer}, {@code
 * JobWorkers} or {@code JobOperator}. A new reason to hold jobs back belongs in {@code
 * JobQueue.deliverable}. A new feature implements {@code SimulationWorkload}.
 */
package io.blipmq.journal.workload;
