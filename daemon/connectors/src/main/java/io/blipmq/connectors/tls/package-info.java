/**
 * The client side of TCP and TLS, shared by bridges and webhooks. The module does not export it.
 */
@NullMarked
package io.blipmq.connectors.tls;

import org.jspecify.annotations.NullMarked;
