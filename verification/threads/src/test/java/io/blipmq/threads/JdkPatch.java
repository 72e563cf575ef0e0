package io.blipmq.threads;

import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * Adapts Fray's JDK so that the library runs on it unchanged. Fray cannot schedule virtual threads,
 * so they become platform threads. Its virtual clock stops short of the JDK, so the timeouts of
 * {@code java.util.concurrent} get that clock too. Its model of a latch swallows an interrupt
 * before a timed wait, so the JDK's own latch replaces that model.
 */
public final class JdkPatch {
  private static final String FRAY = "org/pastalab/fray/runtime/Runtime";
  private static final String LATCH = "java/util/concurrent/CountDownLatch";
  private static final String THREAD = "java/lang/Thread";
  private static final Map<String, String> CLOCKS =
      Map.of("nanoTime", "onNanoTime", "currentTimeMillis", "onCurrentTimeMillis");

  private JdkPatch() {}

  /**
   * Writes the changed classes of the running JDK to a folder, for {@code --patch-module}. The
   * second argument is the home of the original JDK.
   */
  public static void main(String[] args) throws IOException {
    Path base = Path.of(URI.create("jrt:/java.base"));
    Path folder = Path.of(args[0]);
    patch(base.resolve("java/lang/ThreadBuilders.class"), folder);
    try (var classes = Files.newDirectoryStream(base.resolve("java/util/concurrent"), "*.class")) {
      for (Path file : classes) {
        patch(file, folder);
      }
    }
    patch(base.resolve("java/util/concurrent/locks/AbstractQueuedSynchronizer.class"), folder);
    patch(base.resolve(FRAY + ".class"), folder);
    try (var original =
        FileSystems.newFileSystem(URI.create("jrt:/"), Map.of("java.home", args[1]))) {
      patch(original.getPath("modules/java.base", LATCH + ".class"), folder);
    }
  }

  private static void patch(Path file, Path folder) throws IOException {
    var type = new ClassNode();
    new ClassReader(Files.readAllBytes(file)).accept(type, 0);
    for (MethodNode method : type.methods) {
      if (method.name.equals("newVirtualThread")) {
        returnPlatformThread(method);
      } else if (method.name.equals("onLatchAwaitTimeout")) {
        awaitLatch(method);
      }
      for (var instruction : method.instructions) {
        if (instruction instanceof MethodInsnNode call
            && call.owner.equals("java/lang/System")
            && CLOCKS.containsKey(call.name)) {
          call.owner = FRAY;
          call.name = CLOCKS.get(call.name);
        }
      }
    }
    var writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    type.accept(writer);
    Path target = folder.resolve(type.name + ".class");
    Files.createDirectories(target.getParent());
    Files.write(target, writer.toByteArray());
  }

  /** Replaces the body with {@code return latch.await(timeout, unit)}. */
  private static void awaitLatch(MethodNode method) {
    method.instructions.clear();
    method.localVariables.clear();
    method.visitVarInsn(Opcodes.ALOAD, 0);
    method.visitVarInsn(Opcodes.LLOAD, 1);
    method.visitVarInsn(Opcodes.ALOAD, 3);
    method.visitMethodInsn(
        Opcodes.INVOKEVIRTUAL, LATCH, "await", "(JLjava/util/concurrent/TimeUnit;)Z", false);
    method.visitInsn(Opcodes.IRETURN);
  }

  /** Replaces the body with {@code return new Thread(task)}; the task is the fourth parameter. */
  private static void returnPlatformThread(MethodNode method) {
    method.instructions.clear();
    method.localVariables.clear();
    method.visitTypeInsn(Opcodes.NEW, THREAD);
    method.visitInsn(Opcodes.DUP);
    method.visitVarInsn(Opcodes.ALOAD, 3);
    method.visitMethodInsn(
        Opcodes.INVOKESPECIAL, THREAD, "<init>", "(Ljava/lang/Runnable;)V", false);
    method.visitInsn(Opcodes.ARETURN);
  }
}
