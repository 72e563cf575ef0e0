package io.blipmq.gateway.connection.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

final class AuthenticatorTest {
  @Test
  void anAnonymousListenerSeesReloadedPermissions() {
    AtomicReference<Principal> now = new AtomicReference<>(Principal.ANYONE);
    Authenticator keys =
        new Authenticator() {
          @Override
          public boolean required() {
            return true;
          }

          @Override
          public Optional<Principal> authenticate(String apiKey) {
            return Optional.empty();
          }

          @Override
          public Principal anonymous() {
            return Objects.requireNonNull(now.get());
          }
        };
    Authenticator listener = keys.withOptionalKey().ignoringUnknownLogins();
    assertThat(listener.required()).isFalse();
    now.set(Principal.NOBODY);
    assertThat(listener.anonymous()).isEqualTo(Principal.NOBODY);
  }
}
