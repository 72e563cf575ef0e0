/**
 * What can be asked for over HTTP: one class for each kind of request, and {@link
 * io.blipmq.gateway.http.api.Api}, the table of them all. {@code openapi.json} beside it says the
 * same to clients, and a test holds the two together.
 *
 * <pre>
 *   PublishEndpoint  POST …/messages    one message, or a batch of lines; answered when confirmed
 *   FetchEndpoint    GET  …/messages    shows what is there
 *               POST …/receive          takes leases of a group, with a receipt for each
 *   SettleEndpoint   POST …/ack, …/nack, …/extend settle those leases by their receipts
 *   EventStream GET  …/messages         server-sent events, as long as the peer stays
 *   TopicRequests, SubscriptionRequests, ScheduleRequests
 *   BackupRequests ──▶ FileStream       a copy of the journal, file by file
 * </pre>
 *
 * On the event loop of the connection; what may take long is done by a virtual thread.
 */
@NullMarked
package io.blipmq.gateway.http.api;

import org.jspecify.annotations.NullMarked;
