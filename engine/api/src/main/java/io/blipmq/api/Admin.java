package io.blipmq.api;

import java.nio.file.Path;
import java.util.List;

/**
 * Administers the topics, groups and messages of a broker, embedded or remote: see {@link
 * BlipMQ#admin}. The methods of {@link Topics} create, change, list and delete topics and groups.
 * Thread-safe.
 *
 * <p>Every method waits for the broker and throws a {@link BlipException} if it refuses. A method
 * that changes something returns when the journal has the change, or a majority of a cluster. After
 * {@link BlipException.TimedOut}, {@link BlipException.Disconnected} or a failure of the journal,
 * the change may or may not have been made. Do not call these methods from a callback of a future
 * that the broker completes.
 *
 * <p>A remote caller needs the permission that each method names, or gets {@link
 * BlipException.NotPermitted}; its changes appear in the audit trail. An embedded caller may do
 * everything, and its changes appear in the log.
 *
 * <p>Later releases add only {@code default} methods.
 */
// style: every operation in one place, so that no way of reaching a broker can lack one
public interface Admin extends Topics {
  /**
   * Returns the settings of a topic that {@link TopicOptions} does not have. Requires the
   * permission to watch.
   *
   * @throws BlipException.TopicNotFound if there is no such topic
   */
  TopicSettings topicSettings(String topic);

  /**
   * Changes the settings of a topic. The topic then stays until it is deleted. Requires the
   * permission to manage.
   *
   * @throws BlipException.TopicNotFound if there is no such topic
   */
  void alterTopic(String topic, TopicSettings changes);

  /** Deletes all messages of a topic; see {@link #purge(String, List)}. */
  default Purge purge(String topic) {
    return purge(topic, List.of());
  }

  /**
   * Deletes messages of a topic, including those that groups have not received yet. A consumer can
   * still settle a message that it has in flight. The topic, its groups and its delayed messages
   * stay. Requires the permission to manage.
   *
   * @param upTo for each partition, the first offset to keep; empty deletes all. Pass {@link
   *     Purge#upTo} of a preview to delete no message that was published after it.
   * @throws BlipException.TopicNotFound if there is no such topic
   * @throws BlipException.InvalidRequest if there is not one offset for each partition
   * @throws BlipException.NotPermitted if the topic is the broker's own, other than a dead-letter
   *     topic
   */
  Purge purge(String topic, List<Long> upTo);

  /** Returns what {@link #purge(String)} would delete, and changes nothing. */
  default Purge previewPurge(String topic) {
    return previewPurge(topic, List.of());
  }

  /** Returns what {@link #purge(String, List)} would delete, and changes nothing. */
  Purge previewPurge(String topic, List<Long> upTo);

  /**
   * Stops deliveries to a group until it is resumed, also across restarts. Its consumers stay
   * attached and its messages wait. Requires the permission to manage.
   *
   * @return false if it was already paused
   * @throws BlipException.SubscriptionNotFound if there is no such group
   */
  boolean pause(String topicOrPattern, String group);

  /**
   * Resumes a paused group. Requires the permission to manage.
   *
   * @return false if it was not paused
   * @throws BlipException.SubscriptionNotFound if there is no such group
   */
  boolean resume(String topicOrPattern, String group);

  /**
   * Moves a group, for all its consumers. Messages before the position count as settled, and those
   * from it onward are delivered again. Requires the permission to subscribe.
   *
   * @throws BlipException.SubscriptionNotFound if there is no such group
   */
  void seek(String topicOrPattern, String group, StartPosition to);

  /**
   * Moves a group to the {@linkplain SeekPlan#positions positions} of a preview.
   *
   * @throws BlipException.SubscriptionNotFound if there is no such group
   * @throws BlipException.Conflict if the group does not read that many partitions
   */
  void seek(String topicOrPattern, String group, List<Long> positions);

  /** Returns what {@link #seek(String, String, StartPosition)} would do, and changes nothing. */
  SeekPlan previewSeek(String topicOrPattern, String group, StartPosition to);

  /**
   * Returns a page of a topic's messages without consuming them. Expired messages are left out, and
   * so are dead letters that were resent or discarded. Requires the permission to subscribe.
   *
   * @throws BlipException.TopicNotFound if there is no such topic
   * @throws BlipException.InvalidRequest if the filter, the partition or the offsets do not fit
   */
  MessagePage browse(String topic, BrowseOptions options);

  /**
   * Returns a page of the groups that have dead letters, sorted by {@link
   * DeadLetterSummary#lettersTopic}. Only an empty page is the end of the list. Requires the
   * permission to watch.
   *
   * @param after the last dead-letter topic of the page before; empty for the first page
   * @param max the most entries to return, at least 1
   */
  List<DeadLetterSummary> deadLetters(String after, int max);

  /**
   * Returns how many dead letters of a group would be resent or discarded. Requires the permission
   * to manage.
   *
   * @throws BlipException.TopicNotFound if the group has no dead-letter topic
   */
  long countDeadLetters(String topic, String group, DeadLetterSelection selection);

  /**
   * Publishes dead letters again, only for the group that gave up on them. Each is resent once.
   * Requires the permission to manage.
   *
   * @return how many were resent
   * @throws BlipException.TopicNotFound if the group has no dead-letter topic
   * @throws BlipException.SubscriptionNotFound if the group no longer reads the topic
   */
  long resendDeadLetters(String topic, String group, DeadLetterSelection selection);

  /**
   * Gives up on dead letters: they can no longer be resent. Requires the permission to manage.
   *
   * @return how many were discarded
   * @throws BlipException.TopicNotFound if the group has no dead-letter topic
   */
  long discardDeadLetters(String topic, String group, DeadLetterSelection selection);

  /**
   * Returns a page of the messages that are not due yet, the earliest first. Only an empty page is
   * the end of the list. Requires the permission to watch, and a search by key also the permission
   * to manage or to subscribe.
   *
   * @throws BlipException.TopicNotFound if the query names a topic that does not exist
   */
  List<DelayedMessage> delayed(DelayedQuery query);

  /**
   * Publishes a delayed message now. Requires the permission to manage.
   *
   * @param id its {@link DelayedMessage#id}
   * @return false if no such message is waiting
   * @throws BlipException.QueueFull if the topic has no room; the message then stays delayed
   */
  boolean deliverDelayed(long id);

  /**
   * Deletes a delayed message. Requires the permission to manage.
   *
   * @param id its {@link DelayedMessage#id}
   * @return false if no such message is waiting
   */
  boolean cancelDelayed(long id);

  /** Returns the recurring jobs, as {@link BlipMQ#schedules} does. */
  Schedules schedules();

  /**
   * Returns what is wrong with the broker and what to do about it, the most severe first. This and
   * the other explanations require the permission to watch.
   */
  Explanation explain();

  /**
   * Explains the state of a topic and of each group that reads it.
   *
   * @throws BlipException.TopicNotFound if there is no such topic
   */
  Explanation explain(String topic);

  /**
   * Explains why a group does or does not make progress, the cause first.
   *
   * @throws BlipException.SubscriptionNotFound if there is no such group
   */
  Explanation explain(String topicOrPattern, String group);

  /**
   * Explains what has happened to one message, for each group that reads its topic.
   *
   * @throws BlipException.TopicNotFound if there is no such topic
   * @throws BlipException.InvalidRequest if it has no such partition, or the offset is negative
   */
  Explanation explainMessage(String topic, int partition, long offset);

  /** Explains what uses the broker's memory. */
  Explanation explainMemory();

  /**
   * Copies the journal to a folder of this machine while the broker runs. The folder then has
   * everything that was confirmed when the call began, and a broker can start on it. If it holds an
   * earlier or interrupted backup, only what is missing is copied, and the earlier backup stays
   * valid until the new one is complete. Requires the permissions to manage and to subscribe to
   * {@code #}.
   *
   * @param folder created if it is missing
   * @throws BlipException.InvalidRequest if the broker has no journal
   * @throws BlipException.Closed if the broker ended the backup because it needed the space
   * @throws java.io.UncheckedIOException if the folder cannot be written, is in use, or holds a
   *     journal that is not an unchanged backup
   */
  Backup backup(Path folder);
}
