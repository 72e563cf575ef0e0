package io.blipmq.spring;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties {@code blipmq.observation.*}.
 *
 * @param enabled whether publishes and listener calls are Micrometer observations
 */
@ConfigurationProperties("blipmq.observation")
record ObservationProperties(@DefaultValue("false") boolean enabled) {}
