/**
 * The rules for the kept results of jobs. Topics apply them to each publish, and the job look-up to
 * each reply that it finds. Any thread.
 */
@NullMarked
package io.blipmq.core.result;

import org.jspecify.annotations.NullMarked;
