package io.blipmq.cli.messages;

import io.blipmq.api.Admin;
import io.blipmq.api.BlipException;
import io.blipmq.api.BrowseOptions;
import io.blipmq.api.Confirmation;
import io.blipmq.api.DelayedMessage;
import io.blipmq.api.DelayedQuery;
import io.blipmq.api.JobId;
import io.blipmq.api.MessagePage;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Finds the job of a topic that a person has named by its id or by its key. */
record JobSearch(Admin admin, String topic) {

  /** Returns an id as it is, and for a key the id of the job that was published last. */
  String id(String idOrKey) {
    try {
      var _ = JobId.parse(idOrKey);
      return idOrKey;
    } catch (BlipException.InvalidRequest notAnId) {
      return newest(idOrKey)
          .orElseThrow(() ->
              new BlipException.InvalidRequest(
                  "no job in %s has the id or key \"%.64s\", or the key's newest job was canceled; see blipmq jobs"
                      .formatted(topic, idOrKey)));
    }
  }

  private Optional<String> newest(String key) {
    try {
      return admin.newestJob(topic, key);
    } catch (BlipException.InvalidRequest earlierRelease) {
      return List.of(delayed(key), stored(key)).stream()
          .flatMap(Optional::stream)
          .max(Comparator.comparingLong(JobId::createdMillis))
          .map(JobId::text);
    }
  }

  private Optional<JobId> delayed(String key) {
    DelayedQuery query = DelayedQuery.all().withTopic(topic).withKey(key);
    JobId newest = null;
    try {
      for (List<DelayedMessage> page = admin.delayed(query); !page.isEmpty(); ) {
        for (DelayedMessage waiting : page) {
          JobId id = JobId.of(waiting.message(), 0, Confirmation.UNKNOWN_OFFSET);
          newest = newest == null || id.createdMillis() >= newest.createdMillis() ? id : newest;
        }
        page = admin.delayed(query.after(page.getLast().due(), page.getLast().id()));
      }
    } catch (BlipException.NotPermitted hidden) {
      // This API key could not change a delayed job either.
    }
    return Optional.ofNullable(newest);
  }

  private Optional<JobId> stored(String key) {
    BrowseOptions options = BrowseOptions.newest().withText(key);
    for (MessagePage page = admin.browse(topic, options);
        page.searched() > 0;
        page = admin.browse(topic, options.before(page.before()))) {
      for (MessagePage.Entry entry : page.messages().reversed()) {
        if (entry.message().key().equals(Optional.of(key))) {
          return Optional.of(JobId.of(entry.message(), entry.partition(), entry.offset()));
        }
      }
    }
    return Optional.empty();
  }
}
