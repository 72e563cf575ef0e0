package io.blipmq.codecs;

import io.blipmq.api.codec.Codec;
import io.blipmq.api.codec.ContentCoding;
import io.blipmq.api.internal.CodecProvider;
import java.lang.reflect.Type;
import java.util.Optional;

/** Provides the codecs of this module to the factory methods of the API. Stateless. */
final class StandardCodecs {
  /** The version of its annotations that this build's Jackson needs. */
  private static final String ANNOTATIONS_VERSION = "2.23";

  private StandardCodecs() {}

  /** Public for ServiceLoader. The enclosing class hides it from applications. */
  public static final class Provider implements CodecProvider<Codec<?>, ContentCoding> {
    /** Creates the provider. */
    public Provider() {}

    @Override
    public Optional<Codec<?>> codec(String contentType, Type type) {
      if (contentType.equals(BinaryCodec.CONTENT_TYPE)) {
        return Optional.of(BinaryCodec.of(type));
      }
      try {
        return StandardMapping.codec(contentType, type).map(codec -> codec);
      } catch (LinkageError mismatch) {
        throw explained(mismatch);
      }
    }

    @Override
    public Optional<ContentCoding> coding(String name, int level) {
      return name.equals("zstd") ? Optional.of(zstd(level)) : Optional.empty();
    }
  }

  /** Adds the remedy to an error that comes from Jackson's jars. */
  static LinkageError explained(LinkageError mismatch) {
    if (!(mismatch + " " + mismatch.getCause()).contains("jackson")) {
      return mismatch;
    }
    boolean lacksCbor =
        mismatch.getCause() instanceof ClassNotFoundException missing
            && String.valueOf(missing.getMessage()).startsWith("tools.jackson.dataformat.cbor.");
    String remedy =
        lacksCbor
            ? "a jar of Jackson is missing; add the dependency"
                + " tools.jackson.dataformat:jackson-dataformat-cbor, even for JSON"
            : "the versions of Jackson's jars do not fit together, as under Spring Boot 3; add the"
                + " dependency com.fasterxml.jackson.core:jackson-annotations:"
                + ANNOTATIONS_VERSION;
    var explained = new NoClassDefFoundError(remedy + " (" + mismatch + ")");
    explained.initCause(mismatch);
    return explained;
  }

  private static ContentCoding zstd(int level) {
    try {
      return ZstdCoding.ofLevel(level);
    } catch (LinkageError missing) {
      throw new IllegalStateException(
          "zstd needs com.github.luben:zstd-jni on the class or module path: " + missing, missing);
    }
  }
}
