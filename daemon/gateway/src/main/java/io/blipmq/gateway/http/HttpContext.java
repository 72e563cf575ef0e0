package io.blipmq.gateway.http;

import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.config.HttpConfig;
import java.util.concurrent.Semaphore;

/**
 * What all HTTP connections share. Any thread.
 *
 * @param responsePermits one for each response that may be built outside the event loops at a time
 */
record HttpContext(
    HttpConfig config,
    GatewayServices services,
    Routes routes,
    Upgrade upgrade,
    Cors cors,
    Body.Budget bodies,
    Semaphore responsePermits) {}
