package io.blipmq.spring;

import io.blipmq.api.internal.MissingPrimitives;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.module.SimpleModule;

/** Reads JSON with a copy of a mapper, and reports the members that it skips. Thread-safe. */
final class MappingProbe {
  /** The property names of all classes that the reader has met. */
  private final Set<String> properties = ConcurrentHashMap.newKeySet();

  private final ObjectReader reader;

  /**
   * A decoded value, the names of the payload's members that are not in it, and its {@link
   * MissingPrimitives}.
   */
  record Result(Object value, List<String> skipped, Set<String> missing) {}

  private record Skipped(List<String> names) {}

  MappingProbe(ObjectMapper mapper, Type type) {
    SimpleModule module =
        new SimpleModule(MappingProbe.class.getName()).setDeserializerModifier(new Inspector());
    ObjectMapper copy = mapper.rebuild().addModule(module).addHandler(new Recorder()).build();
    reader = copy.readerFor(copy.constructType(type));
  }

  /** Returns empty if the mapper cannot read the payload, or reads it as null. */
  Optional<Result> read(byte[] array, int start, int length) {
    Skipped skipped = new Skipped(new ArrayList<>());
    var missing = new MissingPrimitives(new TreeSet<>());
    try {
      Object value =
          reader
              .withAttribute(Skipped.class, skipped)
              .withAttribute(MissingPrimitives.class, missing)
              .readValue(array, start, length);
      return Optional.ofNullable(value)
          .map(each -> new Result(each, skipped.names(), missing.names()));
    } catch (JacksonException e) {
      return Optional.empty();
    }
  }

  /** Returns the names of the members, at any depth, of a payload that this probe has read. */
  List<String> members(byte[] array, int start, int length) {
    List<String> names = new ArrayList<>();
    try (JsonParser parser = reader.createParser(array, start, length)) {
      parser.nextToken();
      do {
        if (parser.hasToken(JsonToken.PROPERTY_NAME)) {
          names.add(parser.currentName());
        }
      } while (!parser.streamReadContext().inRoot() && parser.nextToken() != null);
    }
    return names;
  }

  /** Returns those of the names that are properties for this mapper. */
  List<String> known(List<String> names) {
    return names.stream().filter(properties::contains).distinct().toList();
  }

  private final class Inspector extends ValueDeserializerModifier {
    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config,
        BeanDescription.Supplier bean,
        BeanDeserializerBuilder builder) {
      builder.getProperties().forEachRemaining(property -> properties.add(property.getName()));
      // Otherwise @JsonIgnoreProperties(ignoreUnknown = true) hides members from the recorder.
      builder.setIgnoreUnknownProperties(false);
      return builder;
    }
  }

  private static final class Recorder extends DeserializationProblemHandler {
    @Override
    public boolean handleUnknownProperty(
        DeserializationContext context,
        JsonParser parser,
        ValueDeserializer<?> deserializer,
        Object bean,
        String name) {
      if (context.getAttribute(Skipped.class) instanceof Skipped skipped) {
        skipped.names().add(name);
      }
      parser.skipChildren();
      return true;
    }
  }
}
