package io.blipmq.mutations;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Set;
import org.pitest.bytecode.analysis.ClassTree;
import org.pitest.mutationtest.build.InterceptorParameters;
import org.pitest.mutationtest.build.InterceptorType;
import org.pitest.mutationtest.build.MutationInterceptor;
import org.pitest.mutationtest.build.MutationInterceptorFactory;
import org.pitest.mutationtest.engine.Mutater;
import org.pitest.mutationtest.engine.MutationDetails;
import org.pitest.plugin.Feature;

/** Keeps only the mutations that {@code sample.txt} in the working folder lists. */
public final class SampleFilter implements MutationInterceptorFactory {
  @Override
  public String description() {
    return "Keeps a sample of the mutations";
  }

  @Override
  public Feature provides() {
    return Feature.named("sample").withDescription(description());
  }

  @Override
  public MutationInterceptor createInterceptor(InterceptorParameters parameters) {
    try {
      return new Listed(Set.copyOf(Files.readAllLines(Path.of("sample.txt"))));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private record Listed(Set<String> keys) implements MutationInterceptor {
    /** Runs after PIT's own filters, which have also shaped the list of all mutations. */
    @Override
    public InterceptorType type() {
      return InterceptorType.MODIFY_COSMETIC;
    }

    @Override
    public void begin(ClassTree type) {}

    @Override
    public Collection<MutationDetails> intercept(Collection<MutationDetails> all, Mutater mutater) {
      return all.stream().filter(mutation -> keys.contains(key(mutation))).toList();
    }

    @Override
    public void end() {}

    private static String key(MutationDetails mutation) {
      return String.join(
          " ",
          mutation.getClassName().asJavaName(),
          mutation.getMethod(),
          mutation.getId().getLocation().getMethodDesc(),
          Integer.toString(mutation.getFirstIndex()),
          mutation.getMutator());
    }
  }
}
