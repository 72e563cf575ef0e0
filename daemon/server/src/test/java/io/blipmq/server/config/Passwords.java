package io.blipmq.server.config;

/** Lines that mosquitto_passwd 2.0 wrote. */
public final class Passwords {
  /** With PBKDF2, for the password "pässwort". */
  public static final String ANNA =
      "anna:$7$101$L7JSRHCbTrcrUsk/$uxwz9hj46c25NLh+43+L1TuMcva/N3BiC1B/i6f5lwynSGF6RsaxyAJWm85BiPN9keuQrSuEz096ecciLAQTdQ==";

  /** With SHA-512, for the password "s3cret". */
  public static final String OLD_USER =
      "old user:$6$iJ7c6ahFsHQD6MLG$lDizgPhsRJHSck2+iZ6Cq4YSq9+ApeZxRE4/lDlOWtbUCmDJLp1ZmOEV6FjL+QH1AKEB/RPjAkyOvSugZYktJA==";

  private Passwords() {}
}
