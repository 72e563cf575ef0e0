/**
 * The numbers that order the messages of all topics by their arrival. A bookmark is such a number,
 * so these classes also say whether a subscriber that resumes has missed a message.
 */
@NullMarked
package io.blipmq.core.topic.arrival;

import org.jspecify.annotations.NullMarked;
