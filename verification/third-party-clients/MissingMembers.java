import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Prints the methods and fields of other libraries that the given jars use and the class path
 * lacks. A test run would find only those that it happens to reach.
 */
final class MissingMembers {
  private MissingMembers() {}

  public static void main(String[] jars) throws IOException {
    Set<String> missing = new TreeSet<>();
    for (String jar : jars) {
      try (var zip = FileSystems.newFileSystem(Path.of(jar));
          var files = Files.walk(zip.getPath("/"))) {
        for (Path file : files.filter(each -> each.toString().endsWith(".class")).toList()) {
          for (var entry : ClassFile.of().parse(file).constantPool()) {
            if (entry instanceof MemberRefEntry member) {
              String owner = member.owner().asInternalName();
              if (!owner.matches("(java|jdk|io/blipmq|\\[).*") && !has(owner, member)) {
                missing.add(owner + "." + member.name());
              }
            }
          }
        }
      }
    }
    missing.forEach(System.out::println);
  }

  private static boolean has(String owner, MemberRefEntry member) throws IOException {
    try (var in = ClassLoader.getSystemResourceAsStream(owner + ".class")) {
      if (in == null) {
        return false;
      }
      var type = ClassFile.of().parse(in.readAllBytes());
      boolean found =
          Stream.concat(
                  type.methods().stream().map(each -> each.methodName() + ":" + each.methodType()),
                  type.fields().stream().map(each -> each.fieldName() + ":" + each.fieldType()))
              .anyMatch((member.name() + ":" + member.type())::equals);
      var parents = Stream.concat(type.superclass().stream(), type.interfaces().stream());
      for (var parent : parents.toList()) {
        found = found || has(parent.asInternalName(), member);
      }
      return found;
    }
  }
}
