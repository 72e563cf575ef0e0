package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.core.topic.PrivateReplies;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A tenant cannot make a shared service reply to another tenant. */
final class ReplyTopicsTest {
  private static final String ACME = Principal.JWT_PREFIX + "issuer#acme";

  private static Access access(String name, String... publish) {
    var permissions = Permissions.of(List.of(publish), List.of("acme/in/#", "replies"), false);
    return new Access(new Principal(name, permissions), new GatewayStats());
  }

  private static Message request(String replyTopic) {
    return Message.builder("").header(Requester.RESPONSE_TOPIC, replyTopic).build();
  }

  @ParameterizedTest
  @ValueSource(strings = {"acme/in/1", "acme/jobs", "results/acme/jobs", "replies"})
  void aTokenNamesItsOwnTopics(String topic) {
    assertThat(access(ACME, "acme/jobs").sent(List.of(request(topic)))).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"globex/orders", "results/globex/jobs"})
  void onlyAKeyNamesAnyTopic(String topic) {
    Access token = access(ACME, "acme/jobs");
    assertThatThrownBy(() -> token.sent(request(topic)))
        .isInstanceOf(BlipException.NotPermitted.class);
    assertThatThrownBy(() -> token.sent(List.of(request(topic))))
        .isInstanceOf(BlipException.NotPermitted.class);
    assertThat(access("key", "acme/jobs").sent(List.of(request(topic)))).hasSize(1);
  }

  @Test
  void onlyAResponderPassesOnTheRequestOfAnotherLogin() {
    Message foreign = PrivateReplies.request(request("replies"), "globex");
    assertThatThrownBy(() -> access(ACME, "acme/jobs").sent(foreign))
        .isInstanceOf(BlipException.NotPermitted.class);
    assertThat(access(ACME, "replies").sent(foreign)).isSameAs(foreign);

    Message own = PrivateReplies.request(request("replies"), ACME);
    assertThat(access(ACME, "acme/jobs").sent(own)).isSameAs(own);
  }
}
