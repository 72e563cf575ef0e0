/** How bridges and webhooks join their groups, and wait. The module does not export it. */
@NullMarked
package io.blipmq.connectors.group;

import org.jspecify.annotations.NullMarked;
