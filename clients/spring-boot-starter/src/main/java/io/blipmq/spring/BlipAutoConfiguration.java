package io.blipmq.spring;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.TokenSource;
import io.blipmq.micrometer.BlipMetrics;
import io.micrometer.observation.ObservationRegistry;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Auto-configures the broker, the listeners, and their health and metrics for Actuator. */
@AutoConfiguration
@EnableConfigurationProperties({
  BlipProperties.class,
  ServerProperties.class,
  SslProperties.class,
  ListenerProperties.class,
  ObservationProperties.class
})
public final class BlipAutoConfiguration {
  /** Creates the configuration. Called by Spring. */
  public BlipAutoConfiguration() {}

  @Bean
  @ConditionalOnMissingBean
  BlipConnectionDetails blipConnectionDetails(
      BlipProperties properties,
      SslProperties ssl,
      ObjectProvider<SslBundles> bundles,
      ObjectProvider<TokenSource> tokens) {
    return new PropertiesConnectionDetails(properties, ssl, bundles, tokens.getIfAvailable());
  }

  @Bean
  BrokerConnection blipBrokerConnection() {
    return new BrokerConnection();
  }

  @Bean
  Observations blipObservations(
      ObservationProperties properties, ObjectProvider<ObservationRegistry> registries) {
    return new Observations(
        properties.enabled(), () -> registries.getIfUnique(() -> ObservationRegistry.NOOP));
  }

  /** Opens the broker from the connection details, unless the application defines its own. */
  @Bean(destroyMethod = "close")
  @ConditionalOnMissingBean
  BlipMQ blipmq(
      BrokerConnection connection,
      BlipConnectionDetails details,
      ServerProperties server,
      Environment environment,
      Observations observations) {
    Optional<BrokerSettings> port = server.settings();
    if (port.isEmpty()) {
      return observations.observe(connection.open(details));
    }
    boolean hasUrl =
        environment.containsProperty("blipmq.url")
            || !(details instanceof PropertiesConnectionDetails);
    return observations.observe(
        BrokerConnection.listen(hasUrl ? details.url() : "mem:", port.get()));
  }

  /** Static, so that the post-processor exists before the beans that it inspects. */
  @Bean
  static BlipListeners blipListeners(
      ConfigurableListableBeanFactory beans, Environment environment) {
    return new BlipListeners(beans, environment);
  }

  /** Creates listener beans eagerly: with lazy initialization, nothing would ask for them. */
  @Bean
  static LazyInitializationExcludeFilter blipEagerListeners() {
    return (name, definition, type) -> !BlipListeners.of(type).isEmpty();
  }

  /** Meters, which Actuator binds to its registry. */
  @Bean
  @ConditionalOnMissingBean
  BlipMetrics blipMetrics(BlipMQ broker) {
    return BlipMetrics.of(broker);
  }

  /** Applies only if Actuator's health support is on the class path. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
  static class WithHealth {
    @Bean
    @ConditionalOnMissingBean(name = "blipmqHealthIndicator")
    @ConditionalOnEnabledHealthIndicator("blipmq")
    BlipHealth blipmqHealthIndicator(
        BlipMQ broker, BrokerConnection connection, BlipListeners listeners) {
      return new BlipHealth(broker, connection, listeners);
    }
  }
}
