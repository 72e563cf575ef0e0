package io.blipmq.system.requests;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.StringEntry;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The notation of binary fields in the tables, and the constants of the product's classes. */
final class Bytes {
  private Bytes() {}

  /**
   * Encodes fields: {@code u8:1}, {@code u16:1}, {@code u32:1} and {@code u64:1} are big-endian
   * numbers, {@code text:a} has a length of two bytes, {@code raw:a} has none, {@code blob:a} has
   * one of four bytes, and {@code name=value} is a tag, whose value may begin with {@code 0x}.
   */
  static String fields(List<String> words) {
    var bytes = new StringBuilder();
    for (String word : words) {
      String[] parts = word.split("[:=]", 2);
      String value = parts[1];
      bytes.append(
          switch (word.substring(0, parts[0].length() + 1)) {
            case "u8:", "u16:", "u32:", "u64:" ->
                number(Long.decode(value), Integer.parseInt(parts[0].substring(1)) / 8);
            case "text:" -> sized(value, 2);
            case "blob:" -> sized(value, 4);
            case "raw:" -> value;
            default -> sized(parts[0], 2) + sized(value.startsWith("0x") ? hex(value) : value, 4);
          });
    }
    return bytes.toString();
  }

  private static String hex(String value) {
    return new String(HexFormat.of().parseHex(value.substring(2)), ISO_8859_1);
  }

  static String sized(String value, int lengthBytes) {
    return number(value.length(), lengthBytes) + value;
  }

  static String number(long value, int bytes) {
    var text = new StringBuilder();
    for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) {
      text.append((char) (value >> shift & 0xFF));
    }
    return text.toString();
  }

  /** Lists the string constants in a package of the distribution that match an expression. */
  static Set<String> constants(String module, String folder, String regex) throws IOException {
    Set<String> found = new TreeSet<>();
    try (var jars = Files.newDirectoryStream(SmallBroker.HOME.resolve("lib"), module + "-*.jar");
        FileSystem jar = FileSystems.newFileSystem(jars.iterator().next());
        Stream<Path> files = Files.walk(jar.getPath(folder))) {
      for (Path file : files.filter(it -> it.toString().endsWith(".class")).toList()) {
        for (var entry : ClassFile.of().parse(file).constantPool()) {
          if (entry instanceof StringEntry constant && constant.stringValue().matches(regex)) {
            found.add(constant.stringValue());
          }
        }
      }
    }
    return found;
  }

  /** Lists the cases of a sealed type, in lower case. */
  static Set<String> cases(String type) throws ClassNotFoundException {
    Set<String> names = new TreeSet<>();
    for (Class<?> each : Class.forName(type).getPermittedSubclasses()) {
      names.add(each.getSimpleName().toLowerCase(Locale.ROOT));
    }
    return names;
  }
}
