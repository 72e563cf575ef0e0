package io.blipmq.style;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ImportTree;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks that the drawings on package pages name only classes that exist. */
final class Drawings extends TreeScanner<Void, Void> {
  /** Matches a name of at least two words; a single word may be plain English. */
  private static final Pattern TYPE_NAME =
      Pattern.compile("(?<![\\w$])[A-Z][a-z0-9]+(?:[A-Z][a-z0-9]*)+(?!\\w)");

  /** Types that are declared or imported somewhere. */
  private final Set<String> known = new HashSet<>();

  @Override
  public Void visitClass(ClassTree type, Void unused) {
    known.add(type.getSimpleName().toString());
    return super.visitClass(type, null);
  }

  @Override
  public Void visitImport(ImportTree imported, Void unused) {
    String name = imported.getQualifiedIdentifier().toString();
    known.add(name.substring(name.lastIndexOf('.') + 1));
    return null;
  }

  /** Checks one file. Call it only after all files have been scanned. */
  List<Finding> check(CompilationUnitTree unit) throws IOException {
    Path file = Path.of(unit.getSourceFile().toUri());
    if (!file.endsWith("package-info.java")) {
      return List.of();
    }
    List<Finding> findings = new ArrayList<>();
    boolean drawing = false;
    List<String> lines = Files.readAllLines(file);
    for (int i = 0; i < lines.size(); i++) {
      drawing = (drawing || lines.get(i).contains("<pre>")) && !lines.get(i).contains("</pre>");
      Matcher name = TYPE_NAME.matcher(lines.get(i));
      while (drawing && name.find()) {
        if (!known.contains(name.group())) {
          findings.add(
              new Finding(
                  file, i + 1L, "the drawing names " + name.group() + ", which is no class"));
        }
      }
    }
    return List.copyOf(findings);
  }
}
