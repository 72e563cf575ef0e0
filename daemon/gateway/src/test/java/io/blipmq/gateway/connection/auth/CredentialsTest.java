package io.blipmq.gateway.connection.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CredentialsTest {
  private static final Principal DEVICE = new Principal("cert:O=The Works", Permissions.NONE);
  private static final CertificatePath PATH =
      new CertificatePath(
          2_000,
          List.of(
              new CertificatePath.Link("0a", BigInteger.valueOf(255)),
              new CertificatePath.Link("0b", BigInteger.valueOf(-1))));

  private long nowMillis = 1_000;
  private boolean hasRoot = true;
  private boolean revoked;

  private final Credentials credentials =
      new Credentials(
          Authenticator.OPEN, new Files(), new byte[1], () -> Instant.ofEpochMilli(nowMillis));

  private final class Files implements CertificatePath.Trust {
    @Override
    public boolean hasRoot(CertificatePath path) {
      return hasRoot;
    }

    @Override
    public boolean revokes(CertificatePath path) {
      return revoked;
    }
  }

  private Credential ofDevice() {
    return credentials.of(DEVICE, Optional.of(PATH)).join();
  }

  private boolean isValid(Credential credential) {
    return credentials.isValid(Credential.parse(credential.text()).orElseThrow()).join();
  }

  @Test
  void theStoredTextKeepsItsForm() {
    String text = "1 0  2000/0a:ff/0b:-1 1 cert:O=The Works";
    assertThat(ofDevice().text()).isEqualTo(text);
    assertThat(Credential.parse(text)).contains(ofDevice());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "2 0   0 name", "1 x   0 name", "1 0  7/0a 0 name"})
  void anotherTextIsNoCredential(String text) {
    assertThat(Credential.parse(text)).isEmpty();
  }

  @Test
  void aCertificateEndsWithItsDateItsRevocationOrItsRoot() {
    Credential device = ofDevice();
    nowMillis = 2_001;
    assertThat(isValid(device)).isFalse();
    nowMillis = 2_000;
    assertThat(isValid(device)).isTrue();
    revoked = true;
    assertThat(isValid(device)).isFalse();
    revoked = false;
    hasRoot = false;
    assertThat(isValid(device)).isFalse();
  }

  @Test
  void aRootThatOnlyTheRelayingNodeTrustedIsNotMissed() {
    hasRoot = false;
    assertThat(isValid(ofDevice())).isTrue();
  }

  @Test
  void aTokenEndsWithItsDate() {
    var holder = new Principal("issuer subject", Permissions.NONE, true, true, 1_001);
    Credential token = credentials.of(holder, Optional.empty()).join();
    assertThat(isValid(token)).isTrue();
    nowMillis = 1_001;
    assertThat(isValid(token)).isFalse();
  }
}
