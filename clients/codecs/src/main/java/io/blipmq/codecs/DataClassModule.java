package io.blipmq.codecs;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueInstantiator;
import tools.jackson.databind.deser.ValueInstantiators;
import tools.jackson.databind.deser.bean.PropertyValueBuffer;
import tools.jackson.databind.deser.std.StdValueInstantiator;
import tools.jackson.databind.introspect.AccessorNamingStrategy;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.introspect.PotentialCreator;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.util.ClassUtil;

/**
 * Reads Kotlin data classes through their primary constructors, from the member names that the
 * standard mapping writes. Jackson's module for Kotlin would change those names. Other immutable
 * classes are left to {@link FinalFields}.
 */
@SuppressWarnings("serial") // the standard mappers are never serialized
final class DataClassModule extends SimpleModule {
  @Override
  public void setupModule(SetupContext context) {
    context.insertAnnotationIntrospector(new Parameters());
    context.addDeserializerModifier(new RenamedParameters());
    context.addDeserializerModifier(new FinalFields());
    context.addDeserializerModifier(new AbsentPrimitives());
    context.addDeserializerModifier(new KindCheck());
    context.addValueInstantiators(
        new ValueInstantiators.Base() {
          @Override
          public ValueInstantiator modifyValueInstantiator(
              DeserializationConfig config,
              BeanDescription.Supplier bean,
              ValueInstantiator usual) {
            if (!(usual instanceof StdValueInstantiator standard)
                || usual.getWithArgsCreator() == null) {
              return usual;
            }
            return ofPrimary(config, usual.getWithArgsCreator())
                .map(type -> instantiator(type, standard))
                .orElse(usual);
          }
        });
  }

  private static ValueInstantiator instantiator(DataClass type, StdValueInstantiator usual) {
    if (type.fields().size() == 1) {
      acceptBareValue(usual);
    }
    return type.withDefaults()
        .<ValueInstantiator>map(found -> new Defaults(usual, found, type.masks()))
        .orElse(usual);
  }

  /** Keeps Jackson's rule that a constructor with one scalar also reads that scalar alone. */
  private static void acceptBareValue(StdValueInstantiator usual) {
    var creator = usual.getWithArgsCreator();
    switch (creator.getRawParameterType(0).getName()) {
      case "java.lang.String" -> usual.configureFromStringCreator(creator);
      case "int", "java.lang.Integer" -> usual.configureFromIntCreator(creator);
      case "long", "java.lang.Long" -> usual.configureFromLongCreator(creator);
      case "double", "java.lang.Double" -> usual.configureFromDoubleCreator(creator);
      case "boolean", "java.lang.Boolean" -> usual.configureFromBooleanCreator(creator);
      case "java.math.BigInteger" -> usual.configureFromBigIntegerCreator(creator);
      case "java.math.BigDecimal" -> usual.configureFromBigDecimalCreator(creator);
      default -> {}
    }
  }

  /** Returns the data class that has this primary constructor; always empty for writing. */
  private static Optional<DataClass> ofPrimary(MapperConfig<?> config, AnnotatedMember creator) {
    return config instanceof DeserializationConfig
        ? DataClass.of(creator.getDeclaringClass())
            .filter(type -> type.constructor().equals(creator.getMember()))
        : Optional.empty();
  }

  /** Selects the primary constructor, and names its parameters after their getters. */
  private static final class Parameters extends NopAnnotationIntrospector {
    @Override
    public @Nullable PotentialCreator findPreferredCreator(
        MapperConfig<?> config,
        AnnotatedClass type,
        List<PotentialCreator> constructors,
        List<PotentialCreator> factories,
        Optional<PotentialCreator> withoutParameters) {
      return constructors.stream()
          .filter(each -> ofPrimary(config, each.creator()).isPresent())
          .findFirst()
          .orElse(null);
    }

    @Override
    public @Nullable String findImplicitPropertyName(
        MapperConfig<?> config, AnnotatedMember member) {
      return field(config, member).map(field -> writtenName(config, field)).orElse(null);
    }

    /** Also accepts the Kotlin name, such as {@code isPaid}, which other writers use. */
    @Override
    public @Nullable List<PropertyName> findPropertyAliases(
        MapperConfig<?> config, Annotated member) {
      Field field = field(config, member).orElse(null);
      if (field == null
          || member.hasAnnotation(JsonAlias.class)
          || member.hasAnnotation(JsonProperty.class)) {
        return null;
      }
      return writtenName(config, field).equals(field.getName())
          ? null
          : List.of(PropertyName.construct(field.getName()));
    }

    private static Optional<Field> field(MapperConfig<?> config, Annotated member) {
      return member instanceof AnnotatedParameter parameter
          ? ofPrimary(config, parameter.getOwner())
              .map(type -> type.fields().get(parameter.getIndex()))
          : Optional.empty();
    }
  }

  /** Returns the name under which a property without annotations is written. */
  static String writtenName(MapperConfig<?> config, Field field) {
    AnnotatedClass type =
        config
            .classIntrospectorInstance()
            .introspectClassAnnotations(config.constructType(field.getDeclaringClass()));
    AccessorNamingStrategy naming = config.getAccessorNaming().forPOJO(config, type);
    for (AnnotatedMethod method : type.memberMethods()) {
      if (FinalFields.isGetterOf(method, field.getName())) {
        String name =
            method.getName().startsWith("is")
                ? naming.findNameForIsGetter(method, method.getName())
                : naming.findNameForRegularGetter(method, method.getName());
        // If the names differ only in case, Jackson takes that of the field.
        return name == null || name.equalsIgnoreCase(field.getName()) ? field.getName() : name;
      }
    }
    return field.getName();
  }

  /** Gives each parameter that a payload lacks its default value. */
  private static final class Defaults extends StdValueInstantiator {
    private final Constructor<?> constructor;
    private final int masks;

    Defaults(StdValueInstantiator usual, Constructor<?> constructor, int masks) {
      super(usual);
      this.constructor = constructor;
      this.masks = masks;
      // If this fails, the call reports why.
      var ignored = constructor.trySetAccessible();
    }

    @Override
    public Object createFromObjectWith(
        DeserializationContext context,
        SettableBeanProperty[] properties,
        PropertyValueBuffer values) {
      if (Arrays.stream(properties).allMatch(values::hasParameter)) {
        return super.createFromObjectWith(context, properties, values);
      }
      Class<?>[] types = constructor.getParameterTypes();
      Object[] arguments = new Object[types.length];
      int[] missing = new int[masks];
      for (int i = 0; i < properties.length; i++) {
        if (values.hasParameter(properties[i]) || properties[i].isRequired()) {
          arguments[i] = values.getParameter(context, properties[i]);
        } else {
          missing[i / Integer.SIZE] |= 1 << (i % Integer.SIZE);
          if (types[i].isPrimitive()) {
            arguments[i] = ClassUtil.defaultValue(types[i]);
          }
        }
      }
      for (int i = 0; i < masks; i++) {
        arguments[properties.length + i] = missing[i];
      }
      try {
        return constructor.newInstance(arguments);
      } catch (IllegalAccessException e) {
        return context.reportBadDefinition(
            getValueClass(),
            "cannot use the default values of "
                + getValueTypeDesc()
                + "; open its package to io.blipmq.codecs");
      } catch (ReflectiveOperationException e) {
        throw rewrapCtorProblem(context, e);
      }
    }
  }
}
