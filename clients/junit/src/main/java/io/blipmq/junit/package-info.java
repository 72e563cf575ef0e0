/**
 * JUnit support that gives each test its own in-process broker, with a clock that the test can
 * advance.
 *
 * <pre>
 *   &#64;BlipMQTest ─▶ BlipMQExtension ─▶ TestBroker, one for each test
 *                                         ├──▶ BlipMQ         the embedded broker
 *                                         ├──▶ BrokerAddress  a port with all protocols
 *                                         └──▶ TestClock      moves the broker's time
 *   test ─▶ TopicAssert ─▶ BlipMQ
 * </pre>
 *
 * <p>JUnit calls the extension on the test's thread. The injected objects are thread-safe.
 */
@NullMarked
package io.blipmq.junit;

import org.jspecify.annotations.NullMarked;
