package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.auth.Login;
import io.blipmq.gateway.connection.auth.Principal;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A login of a {@link StreamConnection}, which may have to wait until another thread has checked a
 * password or fetched a signing key. Used on the connection's event loop.
 */
final class PendingLogin extends Mailbox.Letter {
  private static final String PASSWORDS_BUSY =
      "too many password checks are pending; connect again later";
  private static final String KEY_LATE = "the token was not checked in time; try again";

  private final StreamConnection connection;
  private final Login login;
  private final CompletableFuture<Optional<Principal>> checked;
  private final Consumer<Optional<BlipException>> outcome;

  /** Whether the users have changed during the check, so that its result may be stale. */
  private boolean stale;

  private boolean overdue;

  PendingLogin(
      StreamConnection connection,
      Login login,
      CompletableFuture<Optional<Principal>> checked,
      Consumer<Optional<BlipException>> outcome) {
    this.connection = connection;
    this.login = login;
    this.checked = checked;
    this.outcome = outcome;
  }

  /** Applies the result of a finished check, and passes on the refusal, if any. */
  void finish() {
    outcome.accept(
        checked.isCompletedExceptionally()
            ? Optional.of(failure())
            : connection.admit(login, checked.join()));
  }

  private BlipException failure() {
    if (!connection.services().isJwt(login.key())) {
      return new BlipException.QueueFull(PASSWORDS_BUSY);
    }
    return !checked.isCancelled() && checked.exceptionNow() instanceof BlipException refusal
        ? refusal
        : new BlipException.SigningKeyUnavailable(KEY_LATE);
  }

  void usersChanged() {
    stale = true;
  }

  /** Refuses the login, and then closes the connection. */
  void abandon() {
    overdue = true;
    if (!checked.isDone() && !connection.services().isJwt(login.key())) {
      connection.services().stats().loginStorm().countPassword();
    }
    checked.cancel(false);
  }

  @Override
  protected void read() {
    connection.loginChecked();
    if (connection.isClosing()) {
      return;
    }
    if (stale && !overdue && !checked.isCompletedExceptionally() && checked.join().isPresent()) {
      connection.logIn(login, outcome);
    } else {
      finish();
    }
    connection.proceed();
    if (overdue && !connection.isLoggedIn()) {
      boolean jwt = connection.services().isJwt(login.key());
      connection.close(jwt ? Cause.TIMEOUT : Cause.QUEUE_FULL, jwt ? KEY_LATE : PASSWORDS_BUSY);
    }
  }
}
