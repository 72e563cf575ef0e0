package io.blipmq.codecs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.blipmq.api.codec.Codec;
import java.time.Clock;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Immutable Java classes. The script library.sh checks Kotlin classes, with the real compiler. */
final class FinalFieldsTest {
  static final class Flag {
    private final String name;
    private final boolean on;
    private final String secret;
    private final String owner;
    private final int version = 2;

    Flag() {
      this("none", false, "unset");
    }

    Flag(String name, boolean on, String secret) {
      this.name = name;
      this.on = on;
      this.secret = secret;
      this.owner = "nobody";
    }

    public String getName() {
      return name;
    }

    public boolean isOn() {
      return on;
    }

    @JsonIgnore
    public String getSecret() {
      return secret;
    }

    @JsonProperty(access = JsonProperty.Access.READ_ONLY)
    public String getOwner() {
      return owner;
    }

    public int getVersion() {
      return version;
    }
  }

  static final class Visit {
    public String name;
    private final String role;
    private final Clock clock;

    Visit() {
      this("", Clock.systemUTC());
    }

    Visit(String name, Clock clock) {
      this.name = name;
      this.clock = clock;
      role = "guest";
    }

    public String getRole() {
      return role;
    }

    public Clock getClock() {
      return clock;
    }
  }

  @Test
  void aMutableClassKeepsItsFinalFields() {
    byte[] json =
        "{\"name\":\"ann\",\"role\":\"admin\",\"clock\":{\"zone\":\"Z\"}}".getBytes(UTF_8);

    assertThat(Codec.json(Visit.class).decode(json, 0, json.length))
        .extracting(visit -> visit.name, Visit::getRole, Visit::getClock)
        .containsExactly("ann", "guest", Clock.systemUTC());
  }

  @Test
  void finalFieldsArriveInEveryFormat() {
    for (Codec<Flag> codec :
        List.of(Codec.json(Flag.class), Codec.cbor(Flag.class), Codec.messagePack(Flag.class))) {
      byte[] bytes = codec.encode(new Flag("dark-mode", true, "x"));

      assertThat(codec.decode(bytes, 0, bytes.length))
          .extracting(Flag::getName, Flag::isOn)
          .containsExactly("dark-mode", true);
    }
  }

  @Test
  void constantsAndIgnoredOrReadOnlyPropertiesAreNotRead() {
    byte[] json = "{\"secret\":\"x\",\"owner\":\"me\",\"version\":\"new\"}".getBytes(UTF_8);

    assertThat(Codec.json(Flag.class).decode(json, 0, json.length))
        .extracting(Flag::getSecret, Flag::getOwner, Flag::getVersion)
        .containsExactly("unset", "nobody", 2);
  }

  static final class Tick {
    private final Clock clock;
    private final Number count;

    Tick() {
      this(Clock.systemUTC(), 0);
    }

    Tick(Clock clock, Number count) {
      this.clock = clock;
      this.count = count;
    }

    public Clock getClock() {
      return clock;
    }

    public Number getCount() {
      return count;
    }
  }

  @Test
  void anImmutableClassKeepsAnAbstractCollaborator() {
    Codec<Tick> codec = Codec.json(Tick.class);
    byte[] json = codec.encode(new Tick(Clock.systemUTC(), 7));

    assertThat(codec.decode(json, 0, json.length))
        .extracting(Tick::getClock, Tick::getCount)
        .containsExactly(Clock.systemUTC(), 7);
  }
}
