package io.blipmq.gateway.mqtt;

import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.config.MqttConfig;

/** What all MQTT connections of a gateway share. Any thread. */
record MqttContext(
    GatewayServices services,
    MqttConfig config,
    SessionStore store,
    Sessions sessions,
    SharedGroups shares,
    Wills wills,
    SystemTopics systemTopics,
    SharedRoutes routes) {

  static MqttContext open(GatewayServices services, MqttConfig config) {
    SystemTopics systemTopics = new SystemTopics(services);
    Wills wills = new Wills(services);
    SessionStore store = new SessionStore(services.broker());
    SharedGroups groups = new SharedGroups(services.broker(), services.stats().incidents());
    Sessions sessions = new Sessions(services, config, store, groups, wills);
    MqttContext mqttContext =
        new MqttContext(
            services, config, store, sessions, groups, wills, systemTopics, new SharedRoutes());
    services.connections().whenReviewed(wills::review);
    // Wills come first, because sessions that have expired in the meantime trigger theirs.
    wills.recover(config.willGrace());
    services.broker().protocolState().housekeeping(sessions::recover);
    systemTopics.start(mqttContext);
    new QueueLimit(
            services.broker(), services.stats(), sessions, groups, config.maxQueuedMessages())
        .start();
    return mqttContext;
  }
}
