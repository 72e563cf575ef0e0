package io.blipmq.system;

import static com.tngtech.archunit.base.DescribedPredicate.alwaysTrue;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/**
 * The rules between packages that neither Maven's modules nor module-info can say. Which module may
 * use which is theirs.
 */
final class ArchitectureTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("io.blipmq");

  /** The one place where the engine gets at the machine's clocks and randomness. */
  private static final String ENVIRONMENT = "io\\.blipmq\\.core\\.port\\.Environment.*";

  /** The checked entrances, and the methods that neither show nor change a topic's messages. */
  private static final Set<String> OPEN_BROKER_METHODS =
      Set.of(
          "access",
          "admin",
          "afterRecorded",
          "budget",
          "cancel",
          "clock",
          "environment",
          "explainer",
          "filters",
          "hasGroup",
          "history",
          "holdsPublishersBack",
          "journaled",
          "lag",
          "laggingBeyond",
          "logHealth",
          "mistakes",
          "mostDurable",
          "opened",
          "options",
          "protocolState",
          "schedule",
          "sizeLimit",
          "stats",
          "summaries",
          "topics",
          "unsubscribe");

  /**
   * The packages of the engine, as in docs/internals/how-it-works.md. The empty name is the root.
   */
  private static final List<Set<String>> FLOORS =
      List.of(
          Set.of("embedded", "keyspace"),
          Set.of(""),
          Set.of("access"),
          Set.of("admin"),
          Set.of("explain"),
          Set.of("registry", "search"),
          Set.of("delivery"),
          Set.of("topic"),
          Set.of("runtime"),
          Set.of("port"));

  @Test
  void aPackageOfTheEngineUsesOnlyTheFloorsBelowIt() {
    List<String> upwards =
        CLASSES.that(resideInAnyPackage("io.blipmq.core..")).stream()
            .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
            .filter(use -> use.getTargetClass().getPackageName().startsWith("io.blipmq.core"))
            .filter(use -> !part(use.getOriginClass()).equals(part(use.getTargetClass())))
            .filter(use -> floor(use.getOriginClass()) >= floor(use.getTargetClass()))
            .map(Object::toString)
            .toList();
    assertThat(upwards).isEmpty();
  }

  private static String part(JavaClass type) {
    return type.getPackageName().replaceFirst("io\\.blipmq\\.core\\.?(\\w*).*", "$1");
  }

  private static int floor(JavaClass type) {
    return FLOORS.stream()
        .filter(parts -> parts.contains(part(type)))
        .map(FLOORS::indexOf)
        .findFirst()
        .orElseThrow(() -> new AssertionError(type.getPackageName() + " is on no floor"));
  }

  @Test
  void noMutableFieldOfTheEngineIsPublic() {
    fields()
        .that()
        .areDeclaredInClassesThat()
        .resideInAPackage("io.blipmq.core..")
        .and()
        .arePublic()
        .should()
        .beFinal()
        .check(CLASSES);
  }

  @Test
  void oneMethodChangesTheStateOfAMessage() {
    var state = CLASSES.get("io.blipmq.core.delivery.UnackedMessage").getField("state");
    assertThat(
            state.getAccessesToSelf().stream()
                .filter(access -> access.getAccessType() == JavaFieldAccess.AccessType.SET)
                .map(access ->
                    access.getOriginOwner().getSimpleName() + "." + access.getOrigin().getName()))
        .containsOnly("UnackedMessage.<init>", "UnackedMessages.move");
  }

  @Test
  void noTwoPackagesImportEachOther() {
    slices()
        .matching("io.blipmq.(**)")
        .should()
        .beFreeOfCycles()
        // open() and connect() look the broker up, and what they look up makes a BlipMQ: the one
        // knot that a ServiceLoader brings with it, and no other class may join it.
        .ignoreDependency(name("io.blipmq.api.BlipMQ"), name("io.blipmq.api.spi.BrokerProvider"))
        .check(CLASSES);
  }

  @Test
  void noProtocolImportsAnother() {
    slices()
        .matching("io.blipmq.gateway.(*)..")
        .should()
        .notDependOnEachOther()
        // No protocol, but what all of them stand on.
        .ignoreDependency(alwaysTrue(), resideInAnyPackage("io.blipmq.gateway.connection.."))
        .allowEmptyShould(true)
        .check(CLASSES);
  }

  @Test
  void noProtocolWalksThroughTheEnginesMemory() {
    assertThat(gatewayClassesThatUse("topic.Chunk")).isEmpty();
    assertThat(gatewayClassesThatUse("topic.ReadPosition")).isEmpty();
  }

  /** Protocols go through {@code core.access}, {@code core.keyspace} and {@code admin(caller)}. */
  @Test
  void noProtocolReachesPastTheCheckedEntrance() {
    assertThat(gatewayClassesThatUse("topic.Partition")).isEmpty();
    assertThat(gatewayClassesThatUse("delivery.Subscription")).isEmpty();
    assertThat(gatewayClassesThatCall("io.blipmq.core.Broker.admin()")).isEmpty();
    assertThat(gatewayClassesThatUse("admin.LocalCaller")).isEmpty();
  }

  /** {@code Broker} checks no permission, so a protocol may call only the methods listed here. */
  @Test
  void protocolsCallOnlyTheAllowedMethodsOfTheBroker() {
    Map<String, List<String>> callers = new TreeMap<>();
    for (var method : CLASSES.get("io.blipmq.core.Broker").getMethods()) {
      if (!OPEN_BROKER_METHODS.contains(method.getName())) {
        callers.computeIfAbsent(
            method.getName(),
            name -> gatewayClassesThatCall("io.blipmq.core.Broker." + name + "("));
      }
    }
    callers.values().removeIf(List::isEmpty);
    assertThat(callers).isEmpty();
    // A stored session keeps filters that are now denied, so its flow checks each delivery.
    assertThat(gatewayClassesThatCall("io.blipmq.core.access.FilterAccess.restore("))
        .containsExactly("mqtt.DeliveryFlow");
    assertThat(gatewayClassesThatCall("io.blipmq.core.access.FilterAccess.subscribe("))
        .containsExactly("mqtt.Consumers");
  }

  /** The engine audits each change, through the caller that a protocol has given it. */
  @Test
  void noProtocolAuditsByItself() {
    String connection = "io.blipmq.gateway.connection.";
    assertThat(gatewayClassesThatCall(connection + "Audit.record("))
        .containsExactly("connection.RemoteCaller");
    assertThat(gatewayClassesThatCall(connection + "RemoteCaller.audit(")).isEmpty();
    assertThat(gatewayClassesThatCall("io.blipmq.core.admin.Caller.audit(")).isEmpty();
  }

  private static List<String> gatewayClassesThatCall(String target) {
    return gatewayClasses(type ->
        type.getAccessesFromSelf().stream()
            .anyMatch(call -> call.getTarget().getFullName().startsWith(target)));
  }

  /** Passing an object from one engine method to another counts as using its class. */
  private static List<String> gatewayClassesThatUse(String engineClass) {
    Predicate<JavaClass> isIt = type -> type.getName().equals("io.blipmq.core." + engineClass);
    return gatewayClasses(type ->
        type.getDirectDependenciesFromSelf().stream()
                .anyMatch(use -> isIt.test(use.getTargetClass()))
            || type.getMethodCallsFromSelf().stream()
                .map(call -> call.getTarget())
                .anyMatch(method ->
                    isIt.test(method.getRawReturnType())
                        || method.getRawParameterTypes().stream().anyMatch(isIt)));
  }

  /** Returns the top-level classes of the gateway that match, or whose nested classes do. */
  private static List<String> gatewayClasses(Predicate<JavaClass> matches) {
    String prefix = "io.blipmq.gateway.";
    return CLASSES.stream()
        .filter(type -> type.getName().startsWith(prefix) && matches.test(type))
        .map(type -> type.getName().substring(prefix.length()).replaceFirst("\\$.*", ""))
        .distinct()
        .sorted()
        .toList();
  }

  @Test
  void theEngineTouchesNoFilesAndNoSockets() {
    noClasses()
        .that()
        .resideInAPackage("io.blipmq.core..")
        .should()
        .dependOnClassesThat(
            resideInAnyPackage("java.io..", "java.net..", "java.nio.file..", "java.nio.channels..")
                // Where a journal is to live is handed on, and not opened.
                .and(not(type(Path.class))))
        .check(CLASSES);
  }

  @Test
  void theEngineTakesTimeAndRandomnessFromItsEnvironment() {
    noClasses()
        .that()
        .resideInAPackage("io.blipmq.core..")
        .and()
        .haveNameNotMatching(ENVIRONMENT)
        .should()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(Instant.class, "now")
        .orShould()
        .callMethod(Math.class, "random")
        .orShould()
        .dependOnClassesThat(type(Clock.class).or(type(ThreadLocalRandom.class)))
        .check(CLASSES);
  }

  @Test
  void nothingButCodecsLooksIntoClasses() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "io.blipmq.api",
            "io.blipmq.client..",
            "io.blipmq.connectors..",
            "io.blipmq.core..",
            "io.blipmq.gateway..",
            "io.blipmq.journal..",
            "io.blipmq.micrometer..",
            "io.blipmq.opentelemetry..",
            "io.blipmq.wire..")
        .should()
        .dependOnClassesThat(resideInAnyPackage("java.lang.reflect..", "tools.jackson.databind.."))
        .check(CLASSES);
  }

  @Test
  void formatsKnowNothingOfMessages() {
    noClasses()
        .that()
        .resideInAPackage("io.blipmq.api.codec..")
        .should()
        .dependOnClassesThat(resideInAnyPackage("io.blipmq.api", "io.blipmq.api.spi"))
        .check(CLASSES);
  }

  @Test
  void theEngineHasNoStaticState() {
    fields()
        .that()
        .areDeclaredInClassesThat()
        .resideInAPackage("io.blipmq.core..")
        .and()
        .areStatic()
        .should()
        .beFinal()
        .allowEmptyShould(true)
        .check(CLASSES);
  }
}
