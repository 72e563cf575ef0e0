package io.blipmq.api.codec;

import io.blipmq.api.internal.CodecProvider;
import io.blipmq.api.internal.Providers;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Finds codecs and content codings, and names the artifact to add if one is missing. */
final class CodecProviders {
  private static final String HINT = "; add io.blipmq:blipmq-codecs to the class or module path";

  private CodecProviders() {}

  @SuppressWarnings("unchecked") // a provider makes codecs of the type it was asked for
  static <T> Codec<T> codec(String contentType, Type type) {
    return (Codec<T>)
        first(provider -> provider.codec(contentType, type))
            .orElseThrow(
                () -> new IllegalStateException("no codec found for " + contentType + HINT));
  }

  static ContentCoding coding(String name, int level) {
    return first(provider -> provider.coding(name, level))
        .orElseThrow(() -> new IllegalStateException("no " + name + " found" + HINT));
  }

  /** Returns the zstd coding for consumers. It is looked up once, because they need no level. */
  static ContentCoding readingZstd() {
    return ReadingZstd.CODING;
  }

  @SuppressWarnings("unchecked") // the service has one provider, with these types
  private static <A> Optional<A> first(
      Function<CodecProvider<Codec<?>, ContentCoding>, Optional<A>> how) {
    var service = (Class<CodecProvider<Codec<?>, ContentCoding>>) (Class<?>) CodecProvider.class;
    return Providers.first(service, List.of("io.blipmq.codecs.StandardCodecs$Provider"), how);
  }

  private static final class ReadingZstd {
    static final ContentCoding CODING = lookUp();

    private static ContentCoding lookUp() {
      try {
        return coding(Compression.ZSTD, 3);
      } catch (IllegalStateException missing) {
        return new Missing(String.valueOf(missing.getMessage()));
      }
    }
  }

  /** Stands in for a missing zstd library, and fails with the reason when it is used. */
  private record Missing(String why) implements ContentCoding {
    @Override
    public String name() {
      return Compression.ZSTD;
    }

    @Override
    public byte[] encode(byte[] bytes) {
      throw new IllegalStateException(why);
    }

    @Override
    public byte[] decode(byte[] bytes, int maxBytes) {
      throw new MalformedPayloadException(why);
    }
  }
}
