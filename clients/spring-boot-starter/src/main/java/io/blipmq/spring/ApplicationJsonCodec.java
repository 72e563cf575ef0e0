package io.blipmq.spring;

import io.blipmq.api.codec.Codec;
import io.blipmq.api.codec.MalformedPayloadException;
import io.blipmq.codecs.JacksonCodecs;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.exc.InvalidTypeIdException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads JSON with the application's mapper, or with the standard mapping of {@link Codec#json} if
 * that fits the payload better. Writes with the application's mapper. Thread-safe.
 *
 * <p>A message does not say which of the two wrote it, and both skip unknown members. So a
 * snake_case mapper would turn a message from {@code Codec.json} into an object full of nulls. A
 * payload whose members the application's mapper knows is parsed only once.
 */
final class ApplicationJsonCodec implements Codec<Object> {
  /** Only the property shows a choice, because the mapper's feature is on by default. */
  static final String STRICT = "spring.jackson.deserialization.fail-on-null-for-primitives";

  private static final Log LOG = LogFactory.getLog(ApplicationJsonCodec.class);

  private final Type type;
  private final Codec<Object> application;
  private final Codec<Object> standard;
  private final MappingProbe applicationProbe;
  private final MappingProbe standardProbe;
  private final boolean demandsPrimitives;
  private final boolean strict;
  private final AtomicBoolean warned = new AtomicBoolean();
  private final AtomicBoolean warnedOfMissing = new AtomicBoolean();

  private ApplicationJsonCodec(ObjectMapper mapper, Type type, boolean strict) {
    this.type = type;
    this.strict = strict;
    demandsPrimitives = mapper.isEnabled(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);
    application = JacksonCodecs.of(mapper, "application/json", type);
    standard = Codec.json(type);
    applicationProbe = new MappingProbe(mapper, type);
    standardProbe = new MappingProbe(JacksonCodecs.withImmutableClasses(JsonMapper.shared()), type);
  }

  static Codec<Object> of(ObjectMapper mapper, Type type, boolean strict) {
    try {
      return new ApplicationJsonCodec(JacksonCodecs.withImmutableClasses(mapper), type, strict);
    } catch (UnsupportedOperationException subclassWithoutRebuild) {
      return JacksonCodecs.of(mapper, "application/json", type);
    }
  }

  @Override
  public String contentType() {
    return application.contentType();
  }

  @Override
  public byte[] encode(Object value) {
    return application.encode(value);
  }

  @Override
  public Object decode(byte[] array, int start, int length) {
    Optional<MappingProbe.Result> own = applicationProbe.read(array, start, length);
    if (own.isPresent() && own.get().skipped().isEmpty()) {
      checkMissing(own.get());
      return own.get().value();
    }
    Optional<MappingProbe.Result> usual = standardProbe.read(array, start, length);
    if (usual.isPresent() && fitsBetter(usual.get(), own, array, start, length)) {
      checkMissing(usual.get());
      warnOfLoss(applicationProbe.known(usual.get().skipped()));
      return standard.decode(array, start, length);
    }
    if (usual.isEmpty() && own.isPresent() && usesOnlyStandardNames(array, start, length)) {
      // Throws, where the application's mapper would skip the broken member.
      return standard.decode(array, start, length);
    }
    if (usual.isEmpty() && own.isPresent() && own.get().skipped().contains("@type")) {
      refuseOtherKind(array, start, length);
    }
    own.ifPresent(this::checkMissing);
    own.ifPresent(result -> warnOfLoss(standardProbe.known(result.skipped())));
    try {
      return application.decode(array, start, length);
    } catch (MalformedPayloadException e) {
      if (e.getCause() instanceof InvalidDefinitionException unmapped
          && unmapped.getType() != null
          && unmapped.getType().getRawClass().isSealed()) {
        // Only the standard mapping reads a sealed interface that has no annotations.
        return standard.decode(array, start, length);
      }
      throw e;
    }
  }

  /** A mapper with Jackson's Kotlin module does not check the kind of a record by itself. */
  private void refuseOtherKind(byte[] array, int start, int length) {
    try {
      standard.decode(array, start, length);
    } catch (MalformedPayloadException e) {
      if (e.getCause() instanceof InvalidTypeIdException other
          && other.getBaseType().isRecordType()) {
        throw e;
      }
    }
  }

  private void checkMissing(MappingProbe.Result chosen) {
    if (chosen.missing().isEmpty() || !demandsPrimitives) {
      return;
    }
    if (strict) {
      throw new MalformedPayloadException(
          "the payload lacks " + chosen.missing() + ", and " + STRICT + " is set");
    }
    if (warnedOfMissing.compareAndSet(false, true)) {
      LOG.warn(
          "event=json_members_missing type=%s members=%s these are read as zero or false; set"
                  .formatted(type.getTypeName(), chosen.missing())
              + " %s=true to refuse such payloads, or use boxed types".formatted(STRICT));
    }
  }

  /**
   * Whether the standard mapping fits better. A broken payload that is meant for the application's
   * mapper must keep that mapper's error.
   */
  private boolean fitsBetter(
      MappingProbe.Result usual,
      Optional<MappingProbe.Result> own,
      byte[] array,
      int start,
      int length) {
    if (own.isPresent()) {
      return usual.skipped().size() < own.get().skipped().size();
    }
    if (!applicationProbe.known(usual.skipped()).isEmpty()) {
      return false;
    }
    List<String> names = standardProbe.known(standardProbe.members(array, start, length));
    return applicationProbe.known(names).size() < names.size()
        || differsOnlyInFormat(usual.value(), array, start, length);
  }

  /**
   * Whether the payload is the standard form of a value that the application's mapper accepts in a
   * form of its own, such as a date with another pattern.
   */
  private boolean differsOnlyInFormat(Object value, byte[] array, int start, int length) {
    JsonMapper trees = JsonMapper.shared();
    try {
      byte[] own = application.encode(value);
      JsonNode usual = trees.readTree(standard.encode(value));
      return !usual.equals(trees.readTree(own))
          && contains(trees.readTree(array, start, length), usual)
          && applicationProbe.read(own, 0, own.length).isPresent();
    } catch (RuntimeException notWritable) {
      return false;
    }
  }

  /** Whether two documents are equal, apart from additional members in the first. */
  private static boolean contains(JsonNode whole, JsonNode part) {
    if (whole.isObject() && part.isObject()) {
      return part.properties().stream()
          .allMatch(member -> contains(whole.path(member.getKey()), member.getValue()));
    }
    if (whole.isArray() && part.isArray() && whole.size() == part.size()) {
      return IntStream.range(0, part.size()).allMatch(i -> contains(whole.path(i), part.path(i)));
    }
    return whole.equals(part);
  }

  private boolean usesOnlyStandardNames(byte[] array, int start, int length) {
    List<String> members = applicationProbe.members(array, start, length);
    List<String> own = applicationProbe.known(members);
    List<String> usual = standardProbe.known(members);
    return usual.size() > own.size() && usual.containsAll(own);
  }

  private void warnOfLoss(List<String> members) {
    if (!members.isEmpty() && warned.compareAndSet(false, true)) {
      LOG.warn(
          "event=json_members_skipped type=%s members=%s the payload mixes the names of the"
                  .formatted(type.getTypeName(), members)
              + " application's mapper with the standard names; publish with one mapper");
    }
  }

  @Override
  public Optional<Codec<Object>> forContentType(String contentType) {
    return contentType.equals(contentType())
        ? Optional.of(this)
        : standard.forContentType(contentType);
  }
}
