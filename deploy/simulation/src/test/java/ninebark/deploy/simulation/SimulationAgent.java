package ninebark.deploy.simulation;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.lang.reflect.Field;
import java.security.ProtectionDomain;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/**
 * Java agent that redirects clocks, platform threads and shared memory to {@link SimulatedEdge}, in
 * the classes of the store, of its libraries and of the JDK. So no product code knows of the
 * simulation.
 *
 * <p>It edits the constant pool of a class: a reference to {@code System.nanoTime} becomes one to
 * the method with the same name and type there. The code itself stays as it is.
 */
public final class SimulationAgent {
  private static final String EDGE = "ninebark/deploy/simulation/SimulatedEdge";
  private static final String HTTP = "ninebark/deploy/simulation/SimulatedHttpClient";
  private static final Set<String> HTTP_CLIENTS =
      Set.of("java/net/http/HttpClient.newBuilder()Ljava/net/http/HttpClient$Builder;");
  private static final String PLATFORM_THREADS = "java/lang/Thread$Builder$OfPlatform";

  /** Netty's source of platform threads. */
  private static final String NETTY_THREADS = "io/netty/util/concurrent/DefaultThreadFactory";

  private static final String LOCK = "java/util/concurrent/locks/ReentrantLock";

  private static final Set<String> CLOCKS =
      Set.of(
          "java/lang/System.nanoTime()J",
          "java/lang/System.currentTimeMillis()J",
          "jdk/internal/misc/VM.getNanoTimeAdjustment(J)J");

  private static final Set<String> THREADS_AND_MEMORY =
      Set.of(
          "java/lang/Thread.ofPlatform()L" + PLATFORM_THREADS + ";",
          "java/lang/foreign/Arena.ofShared()Ljava/lang/foreign/Arena;",
          "java/util/concurrent/Executors.newCachedThreadPool()"
              + "Ljava/util/concurrent/ExecutorService;",
          "java/util/concurrent/Executors.newVirtualThreadPerTaskExecutor()"
              + "Ljava/util/concurrent/ExecutorService;",
          "java/util/concurrent/CompletableFuture.delayedExecutor"
              + "(JLjava/util/concurrent/TimeUnit;Ljava/util/concurrent/Executor;)"
              + "Ljava/util/concurrent/Executor;");

  /** The class that repeats background tasks, and how it waits between them. */
  private static final String LOOP = "ninebark/storagenode/background/BackgroundLoop";

  private static final String SLEEP = "java/lang/Thread.sleep(Ljava/time/Duration;)V";

  /** Packages of the JDK whose classes wait or read a clock for the store. */
  private static final Set<String> JDK =
      Set.of("java/util/", "java/time/", "java/lang/VirtualThread", "java/lang/Thread");

  /**
   * Packages that keep the real clock: the simulation itself, and the codecs, which measure what
   * this processor does best. Their results do not depend on it.
   */
  private static final Set<String> REAL =
      Set.of("ninebark/deploy/simulation/", "ninebark/erasure/");

  private static final int UTF8 = 1;
  private static final int CLASS = 7;
  private static final int METHOD = 10;
  private static final int INTERFACE_METHOD = 11;

  private SimulationAgent() {}

  /**
   * @param jar the archive with {@link SimulatedEdge}
   */
  public static void premain(String jar, Instrumentation instrumentation)
      throws IOException, ReflectiveOperationException, UnmodifiableClassException {
    fixOrderOfSets();
    instrumentation.appendToBootstrapClassLoaderSearch(new JarFile(jar));
    instrumentation.addTransformer(
        new ClassFileTransformer() {
          @Override
          public byte[] transform(
              Module module,
              ClassLoader loader,
              String name,
              Class<?> redefined,
              ProtectionDomain domain,
              byte[] bytes) {
            if (!isRedirected(loader, name)) {
              return null;
            }
            if (loader == null) {
              return redirect(bytes, Map.of(), CLOCKS, EDGE);
            }
            var changed = redirect(bytes, replacements(name), methods(name), EDGE);
            var client = redirect(changed == null ? bytes : changed, Map.of(), HTTP_CLIENTS, HTTP);
            return client == null ? changed : client;
          }
        },
        true);
    instrumentation.retransformClasses(
        Stream.of(instrumentation.getAllLoadedClasses())
            .filter(instrumentation::isModifiableClass)
            .filter(type -> !type.isArray() && !type.isHidden())
            .filter(type -> type.getClassLoader() == null)
            .filter(type -> isRedirected(null, type.getName().replace('.', '/')))
            .toArray(Class<?>[]::new));
  }

  /**
   * Makes the order of {@code Set.of} and {@code Map.of} the same in each process. The JDK chooses
   * one at random when it starts.
   */
  private static void fixOrderOfSets() throws ReflectiveOperationException {
    var type = Class.forName("sun.misc.Unsafe");
    var instance = type.getDeclaredField("theUnsafe");
    instance.setAccessible(true);
    var unsafe = instance.get(null);
    var base = type.getMethod("staticFieldBase", Field.class);
    var offset = type.getMethod("staticFieldOffset", Field.class);
    var sets = Class.forName("java.util.ImmutableCollections");
    var salt = sets.getDeclaredField("SALT32L");
    type.getMethod("putLong", Object.class, long.class, long.class)
        .invoke(unsafe, base.invoke(unsafe, salt), offset.invoke(unsafe, salt), 0x5EED_5EEDL);
    var isReversed = sets.getDeclaredField("REVERSE");
    type.getMethod("putBoolean", Object.class, long.class, boolean.class)
        .invoke(unsafe, base.invoke(unsafe, isReversed), offset.invoke(unsafe, isReversed), false);
  }

  private static boolean isRedirected(ClassLoader loader, String name) {
    return name != null
        && (loader == null
            ? JDK.stream().anyMatch(name::startsWith)
            : REAL.stream().noneMatch(name::startsWith));
  }

  /** Returns the redirected methods for a class of the store or of a library. */
  private static Set<String> methods(String name) {
    var all = new HashSet<>(CLOCKS);
    all.addAll(THREADS_AND_MEMORY);
    if (name.equals(LOOP)) {
      all.add(SLEEP);
    }
    return all;
  }

  /** Returns the replacements of classes in a class of the store or of a library. */
  private static Map<String, String> replacements(String name) {
    return name.startsWith("ninebark/")
        ? Map.of(
            PLATFORM_THREADS, EDGE + "$PlatformThreads",
            NETTY_THREADS, EDGE + "$Threads",
            LOCK, EDGE + "$Lock")
        : Map.of(PLATFORM_THREADS, EDGE + "$PlatformThreads");
  }

  /** Returns a class file in which a class has another name. */
  public static byte[] rename(byte[] bytes, String from, String to) {
    return redirect(bytes, Map.of(from, to), Set.of(), EDGE);
  }

  /** One entry of a constant pool, as far as it matters: a text, or bytes with references. */
  private record Constant(int tag, String text, byte[] bytes) {
    int reference(int at) {
      return (bytes[at] & 0xff) << 8 | bytes[at + 1] & 0xff;
    }
  }

  /**
   * Returns the class with redirected calls; null if there are none.
   *
   * @param classes replacements of other classes
   * @param target the class that has the redirected methods
   */
  private static byte[] redirect(
      byte[] bytes, Map<String, String> classes, Set<String> methods, String target) {
    try {
      var in = new DataInputStream(new ByteArrayInputStream(bytes));
      long head = in.readLong();
      var pool = read(in);
      int count = pool.length;
      boolean isChanged = false;
      for (int at = 1; at < count; at++) {
        var constant = pool[at];
        isChanged |= constant != null && classes.containsKey(constant.text);
        if (constant != null
            && (constant.tag == METHOD || constant.tag == INTERFACE_METHOD)
            && methods.contains(method(pool, constant))) {
          var changed = constant.bytes.clone();
          changed[0] = (byte) ((count + 1) >> 8);
          changed[1] = (byte) (count + 1);
          pool[at] = new Constant(METHOD, "", changed);
          isChanged = true;
        }
      }
      if (!isChanged) {
        return null;
      }
      var buffer = new ByteArrayOutputStream(bytes.length + 100);
      var out = new DataOutputStream(buffer);
      out.writeLong(head);
      out.writeShort(count + 2);
      for (var constant : pool) {
        if (constant != null) {
          write(renamed(constant, classes), out);
        }
      }
      // The class that the changed references name.
      write(new Constant(UTF8, target, new byte[0]), out);
      write(new Constant(CLASS, "", new byte[] {(byte) (count >> 8), (byte) count}), out);
      in.transferTo(out);
      return buffer.toByteArray();
    } catch (IOException impossible) {
      throw new IllegalStateException("a class file in memory cannot be read", impossible);
    }
  }

  private static String method(Constant[] pool, Constant method) {
    var nameAndType = pool[method.reference(2)];
    return pool[pool[method.reference(0)].reference(0)].text
        + "."
        + pool[nameAndType.reference(0)].text
        + pool[nameAndType.reference(2)].text;
  }

  private static Constant[] read(DataInputStream in) throws IOException {
    var pool = new Constant[in.readUnsignedShort()];
    for (int at = 1; at < pool.length; at++) {
      int tag = in.readUnsignedByte();
      pool[at] =
          tag == UTF8
              ? new Constant(tag, in.readUTF(), new byte[0])
              : new Constant(tag, "", in.readNBytes(length(tag)));
      if (tag == 5 || tag == 6) {
        at++; // Long and double constants take two numbers.
      }
    }
    return pool;
  }

  private static int length(int tag) {
    return switch (tag) {
      case 7, 8, 16, 19, 20 -> 2;
      case 15 -> 3;
      case 3, 4, 9, 10, 11, 12, 17, 18 -> 4;
      case 5, 6 -> 8;
      default -> throw new IllegalStateException("class file: found constant " + tag);
    };
  }

  private static Constant renamed(Constant constant, Map<String, String> classes) {
    var text = constant.text;
    for (var replaced : classes.entrySet()) {
      text = text.replace(replaced.getKey(), replaced.getValue());
    }
    return new Constant(constant.tag, text, constant.bytes);
  }

  private static void write(Constant constant, DataOutputStream out) throws IOException {
    out.writeByte(constant.tag);
    if (constant.tag == UTF8) {
      out.writeUTF(constant.text);
    } else {
      out.write(constant.bytes);
    }
  }
}
