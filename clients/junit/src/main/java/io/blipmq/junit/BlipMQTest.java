package io.blipmq.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives each test its own in-memory broker. The test method, the constructor, and
 * {@code @BeforeEach} and {@code @AfterEach} methods can declare these parameters:
 *
 * <ul>
 *   <li>{@link io.blipmq.api.BlipMQ}: the broker
 *   <li>{@link BrokerAddress}: the broker's address, for clients of any protocol
 *   <li>{@link TestClock}: the broker's clock, which then stands still until the test advances it
 * </ul>
 *
 * <p>The broker is closed after the test. On a method, this annotation implies {@code @Test}. For
 * other kinds of tests, such as {@code @ParameterizedTest}, put it on the class.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(BlipMQExtension.class)
@Test
public @interface BlipMQTest {}
