/**
 * The bytes of RESP2 and RESP3, without the broker.
 *
 * <pre>
 *   bytes ──▶ RequestDecoder ──▶ Arguments          Reply ──▶ RespWriter ──▶ bytes
 * </pre>
 */
@NullMarked
package io.blipmq.gateway.redis.resp;

import org.jspecify.annotations.NullMarked;
