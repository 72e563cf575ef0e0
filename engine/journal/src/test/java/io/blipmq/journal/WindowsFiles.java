package io.blipmq.journal;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.StandardOpenOption;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

// style: three of the JDK's abstract classes, each with many methods
/**
 * The real disk under Windows' rules. A folder cannot be opened, so not synced. Only a file that is
 * open for writing can be synced. An open file cannot be deleted, moved or replaced. Files are not
 * mapped, which would keep them open. A full disk has the text that the test chooses. Any thread.
 */
final class WindowsFiles extends FileSystemProvider {
  /** How often a change was refused because a file was open. */
  final AtomicInteger sharingViolations = new AtomicInteger();

  /** The syncs, moves and deletions so far, each as a verb and a path. */
  final List<String> steps = new CopyOnWriteArrayList<>();

  private final FileSystemProvider real = FileSystems.getDefault().provider();
  private final FileSystem system = new Volume();
  private final List<Path> open = new CopyOnWriteArrayList<>();
  private volatile @Nullable String writeFailure;
  private volatile long freeBytes = 1L << 40;
  private volatile boolean hasMountTable = true;
  private volatile boolean posix;

  /** Allows syncing folders and read-only files, so that {@link #steps} shows Unix's syncs. */
  void syncAsUnix() {
    posix = true;
  }

  /** Makes looking up a file's disk fail, as it does in a chroot. */
  void hideMountTable() {
    hasMountTable = false;
  }

  /** Writes fail with this text, unless it is null, and the disk reports so much space. */
  void failWrites(@Nullable String text, long free) {
    writeFailure = text;
    freeBytes = free;
  }

  List<Path> openFiles() {
    return List.copyOf(open);
  }

  /** A path of the real disk, under these rules. */
  Path of(Path path) {
    return (Path)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Path.class}, new Wrapped(path));
  }

  private static Path real(Path path) {
    return Proxy.isProxyClass(path.getClass())
        ? ((Wrapped) Proxy.getInvocationHandler(path)).path
        : path;
  }

  private final class Wrapped implements InvocationHandler {
    private final Path path;

    Wrapped(Path path) {
      this.path = path;
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
        throws Throwable {
      if (method.getName().equals("getFileSystem")) {
        return system;
      }
      Object[] plain =
          arguments == null
              ? new Object[0]
              : Stream.of(arguments)
                  .map(one -> one instanceof Path other ? real(other) : one)
                  .toArray();
      try {
        Object result = method.invoke(path, plain);
        return result instanceof Path other ? of(other) : result;
      } catch (InvocationTargetException e) {
        throw Objects.requireNonNull(e.getCause());
      }
    }
  }

  private void refuseIfOpen(Path path) throws IOException {
    if (open.contains(real(path))) {
      sharingViolations.incrementAndGet();
      throw new FileSystemException(
          path.toString(),
          null,
          "The process cannot access the file because it is being used by another process");
    }
  }

  @Override
  public synchronized FileChannel newFileChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    if (!posix && Files.isDirectory(real(path))) {
      throw new AccessDeniedException(path.toString());
    }
    var channel = real.newFileChannel(real(path), options, attributes);
    open.add(real(path));
    return new OpenFile(real(path), channel, options.contains(StandardOpenOption.WRITE));
  }

  @Override
  public SeekableByteChannel newByteChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return newFileChannel(path, options, attributes);
  }

  @Override
  public DirectoryStream<Path> newDirectoryStream(
      Path folder, DirectoryStream.Filter<? super Path> filter) throws IOException {
    List<Path> entries = new ArrayList<>();
    try (var stream = real.newDirectoryStream(real(folder), filter)) {
      stream.forEach(entry -> entries.add(of(entry)));
    }
    return new DirectoryStream<>() {
      @Override
      public Iterator<Path> iterator() {
        return entries.iterator();
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public FileStore getFileStore(Path path) throws IOException {
    if (!hasMountTable) {
      throw new IOException("Mount point not found");
    }
    return new Store();
  }

  @Override
  public synchronized void delete(Path path) throws IOException {
    refuseIfOpen(path);
    real.delete(real(path));
    steps.add("delete " + path);
  }

  @Override
  public synchronized void move(Path from, Path to, CopyOption... options) throws IOException {
    refuseIfOpen(from);
    refuseIfOpen(to);
    real.move(real(from), real(to), options);
    steps.add("move to " + to);
  }

  @Override
  public void copy(Path from, Path to, CopyOption... options) throws IOException {
    refuseIfOpen(to);
    real.copy(real(from), real(to), options);
  }

  @Override
  public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
    real.createDirectory(real(path), attributes);
  }

  @Override
  public void checkAccess(Path path, AccessMode... modes) throws IOException {
    real.checkAccess(real(path), modes);
  }

  @Override
  public <A extends BasicFileAttributes> A readAttributes(
      Path path, Class<A> type, LinkOption... options) throws IOException {
    return real.readAttributes(real(path), type, options);
  }

  @Override
  public Map<String, Object> readAttributes(Path path, String names, LinkOption... options) {
    throw new UnsupportedOperationException();
  }

  @Override
  public <V extends FileAttributeView> V getFileAttributeView(
      Path path, Class<V> type, LinkOption... options) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void setAttribute(Path path, String name, Object value, LinkOption... options) {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean isSameFile(Path one, Path other) throws IOException {
    return real.isSameFile(real(one), real(other));
  }

  @Override
  public boolean isHidden(Path path) {
    throw new UnsupportedOperationException();
  }

  @Override
  public String getScheme() {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileSystem getFileSystem(URI uri) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Path getPath(URI uri) {
    throw new UnsupportedOperationException();
  }

  private final class OpenFile extends FileChannel {
    private final Path path;
    private final FileChannel file;
    private final boolean writable;

    OpenFile(Path path, FileChannel file, boolean writable) {
      this.path = path;
      this.file = file;
      this.writable = writable;
    }

    private void refuseIfFailing() throws IOException {
      String text = writeFailure;
      if (text != null) {
        throw new IOException(text);
      }
    }

    @Override
    public void force(boolean metadata) throws IOException {
      if (!posix && !writable) {
        throw new AccessDeniedException(path.toString());
      }
      file.force(metadata);
      steps.add("sync " + path);
    }

    @Override
    protected void implCloseChannel() throws IOException {
      file.close();
      open.remove(path);
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
      refuseIfFailing();
      return file.write(source);
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
      refuseIfFailing();
      return file.write(source, position);
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
      return file.read(target);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      return file.read(target, position);
    }

    @Override
    public long position() throws IOException {
      return file.position();
    }

    @Override
    public FileChannel position(long position) throws IOException {
      return file.position(position);
    }

    @Override
    public long size() throws IOException {
      return file.size();
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
      return file.truncate(size);
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target)
        throws IOException {
      return file.transferTo(position, count, target);
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
      return file.tryLock(position, size, shared);
    }

    @Override
    public long read(ByteBuffer[] targets, int offset, int length) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) {
      throw new UnsupportedOperationException();
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) {
      throw new UnsupportedOperationException();
    }
  }

  private final class Store extends FileStore {
    @Override
    public long getUsableSpace() {
      return freeBytes;
    }

    @Override
    public long getTotalSpace() {
      return 1L << 40;
    }

    @Override
    public String name() {
      throw new UnsupportedOperationException();
    }

    @Override
    public String type() {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isReadOnly() {
      throw new UnsupportedOperationException();
    }

    @Override
    public long getUnallocatedSpace() {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean supportsFileAttributeView(String name) {
      throw new UnsupportedOperationException();
    }

    @Override
    public <V extends FileStoreAttributeView> V getFileStoreAttributeView(Class<V> type) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Object getAttribute(String name) {
      throw new UnsupportedOperationException();
    }
  }

  private final class Volume extends FileSystem {
    @Override
    public FileSystemProvider provider() {
      return WindowsFiles.this;
    }

    @Override
    public Set<String> supportedFileAttributeViews() {
      return posix ? Set.of("basic", "posix") : Set.of("basic", "dos", "acl", "owner", "user");
    }

    @Override
    public void close() {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isOpen() {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isReadOnly() {
      throw new UnsupportedOperationException();
    }

    @Override
    public String getSeparator() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Iterable<Path> getRootDirectories() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Iterable<FileStore> getFileStores() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Path getPath(String first, String... more) {
      throw new UnsupportedOperationException();
    }

    @Override
    public PathMatcher getPathMatcher(String pattern) {
      throw new UnsupportedOperationException();
    }

    @Override
    public UserPrincipalLookupService getUserPrincipalLookupService() {
      throw new UnsupportedOperationException();
    }

    @Override
    public WatchService newWatchService() {
      throw new UnsupportedOperationException();
    }
  }
}
