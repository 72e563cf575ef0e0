/** Plugins that let PIT run a sample of mutations in bounded time, for {@code mutations.py}. */
@NullMarked
package io.blipmq.mutations;

import org.jspecify.annotations.NullMarked;
