package io.blipmq.console;

import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Problem;
import io.blipmq.gateway.http.Response;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Serves the console's files. Their paths contain a digest that the build computes over all of
 * them, so browsers cache them for ever and revalidate only the page. Any thread.
 */
final class PageFiles {
  /** The property for development: a folder from which files are read on every request. */
  private static final String FOLDER = "blipmq.console.folder";

  private static final Pattern NAME = Pattern.compile("[A-Za-z][A-Za-z0-9-]*(\\.[a-z]+)*");
  private static final String FOR_EVER = "public, max-age=31536000, immutable";

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8");

  /** The page loads and calls nothing but its own server, and no site shows it in a frame. */
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
          + " connect-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'";

  private final @Nullable String folder = System.getProperty(FOLDER);
  private final String version = text(read("version.txt")).strip();

  /** The files, compressed on first use. Only existing files are cached, so the map is bounded. */
  private final Map<String, Content> contents = new ConcurrentHashMap<>();

  private static final class Content {
    private final byte[] plain;
    private final byte[] compressed;

    Content(byte[] plain) {
      this.plain = plain;
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
        out.write(plain);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      compressed = bytes.toByteArray();
    }
  }

  /** Answers with the page. */
  void page(Exchange exchange) {
    exchange.answer(
        response(exchange, "index.html")
            .with(HttpHeaderNames.CACHE_CONTROL, HttpHeaderValues.NO_CACHE)
            .with("content-security-policy", POLICY)
            .with("referrer-policy", "no-referrer"));
  }

  /** Answers with a file of the page. */
  void file(Exchange exchange, String name) {
    boolean known = exchange.request().path("version").equals(version);
    Response response = known ? response(exchange, name) : missing();
    exchange.answer(
        response.status().equals(HttpResponseStatus.OK) && folder == null
            ? response.with(HttpHeaderNames.CACHE_CONTROL, FOR_EVER)
            : response);
  }

  private Response response(Exchange exchange, String name) {
    Content content = content(name);
    if (content == null) {
      return missing();
    }
    boolean compressed =
        exchange
            .request()
            .headers()
            .contains(HttpHeaderNames.ACCEPT_ENCODING, HttpHeaderValues.GZIP, true);
    Response response =
        Response.of(
                HttpResponseStatus.OK,
                TYPES.getOrDefault(name.substring(name.lastIndexOf('.') + 1), "text/plain"),
                Unpooled.wrappedBuffer(compressed ? content.compressed : content.plain))
            .with(HttpHeaderNames.VARY, HttpHeaderNames.ACCEPT_ENCODING);
    return compressed
        ? response.with(HttpHeaderNames.CONTENT_ENCODING, HttpHeaderValues.GZIP)
        : response;
  }

  private static Response missing() {
    return Problem.of(HttpResponseStatus.NOT_FOUND, "the console has no such file; reload the page")
        .response();
  }

  private @Nullable Content content(String name) {
    for (String part : name.split("/", -1)) {
      if (!NAME.matcher(part).matches()) {
        return null;
      }
    }
    return folder == null ? contents.computeIfAbsent(name, this::load) : load(name);
  }

  private @Nullable Content load(String name) {
    byte[] bytes = read(name);
    if (bytes.length == 0) {
      return null;
    }
    return new Content(
        name.equals("index.html")
            ? text(bytes).replace("{version}", version).getBytes(StandardCharsets.UTF_8)
            : bytes);
  }

  /** Returns a file's bytes, or an empty array if it does not exist. */
  private byte[] read(String name) {
    try {
      if (folder != null && Files.exists(Path.of(folder, name))) {
        return Files.readAllBytes(Path.of(folder, name));
      }
      try (InputStream in = PageFiles.class.getResourceAsStream("page/" + name)) {
        return in == null ? new byte[0] : in.readAllBytes();
      }
    } catch (NoSuchFileException e) {
      return new byte[0];
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
