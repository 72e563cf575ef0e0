package io.blipmq.api.codec;

/**
 * An encoded value, ready to be put into a message.
 *
 * @param payload the bytes, which must not be modified
 * @param contentType the {@code content-type} header, or an empty string for none
 * @param contentEncoding the {@code content-encoding} header, or an empty string for none
 */
@SuppressWarnings("ArrayRecordComponent") // passed on at once, and never compared
public record Encoded(byte[] payload, String contentType, String contentEncoding) {}
