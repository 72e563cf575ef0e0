package io.blipmq.spring;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties {@code blipmq.listener.*}.
 *
 * @param useApplicationMapper whether listeners read JSON with the application's mapper
 * @param autoStartup whether listeners start with the application
 */
@ConfigurationProperties("blipmq.listener")
record ListenerProperties(
    @DefaultValue("true") boolean useApplicationMapper,
    @DefaultValue("true") boolean autoStartup) {}
