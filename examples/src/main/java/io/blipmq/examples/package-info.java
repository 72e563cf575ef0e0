/** Example programs, each in one self-contained class. This module's README.md describes them. */
@NullMarked
package io.blipmq.examples;

import org.jspecify.annotations.NullMarked;
