import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.attribute.CodeAttribute;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.reflect.AccessFlag;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import jdk.jfr.consumer.RecordedFrame;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordingFile;

/**
 * Prints the share of the CPU time that each class spent under its exclusive locks, for each
 * flight recording among the arguments. The recorded jar must be on the class path.
 *
 * <p>The JVM records only the waits for a lock, which are rare on few cores. So this program takes
 * samples of CPU time, and looks up in the bytecode whether a frame holds a lock. It does so in a
 * synchronized method, and in a range whose {@code finally} leaves a monitor or calls {@code
 * unlock}.
 */
final class Locks {
  private static final int MAX_CODE_BYTES = 1 << 16;

  private final Map<RecordedMethod, BitSet> lockedRanges = new HashMap<>();

  void main(String[] recordings) throws IOException {
    for (var recording : recordings) {
      var nanos = new TreeMap<String, Long>();
      double allNanos = 0;
      for (var event : RecordingFile.readAllEvents(Path.of(recording))) {
        if (event.hasField("samplingPeriod") && event.getStackTrace() != null) {
          long period = event.getDuration("samplingPeriod").toNanos();
          allNanos += period;
          event.getStackTrace().getFrames().stream()
              .filter(this::holdsLock)
              .map(frame -> frame.getMethod().getType().getName())
              .distinct()
              .forEach(owner -> nanos.merge(owner, period, Long::sum));
        }
      }
      for (var owner : nanos.entrySet()) {
        IO.println(recording + " " + owner.getKey() + " " + owner.getValue() / allNanos);
      }
    }
  }

  private boolean holdsLock(RecordedFrame frame) {
    return lockedRanges
        .computeIfAbsent(frame.getMethod(), Locks::readLockedRanges)
        .get(Math.max(0, frame.getBytecodeIndex()));
  }

  private static BitSet readLockedRanges(RecordedMethod recorded) {
    var file = recorded.getType().getName().replace('.', '/') + ".class";
    try (var bytes = ClassLoader.getSystemResourceAsStream(file)) {
      if (bytes == null) {
        // The classes of lambdas have no file, and no locks.
        return new BitSet();
      }
      return ClassFile.of().parse(bytes.readAllBytes()).methods().stream()
          .filter(method -> method.methodName().equalsString(recorded.getName()))
          .filter(method -> method.methodType().equalsString(recorded.getDescriptor()))
          .map(Locks::lockedRanges)
          .findFirst()
          .orElseGet(BitSet::new);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private static BitSet lockedRanges(MethodModel method) {
    var ranges = new BitSet();
    if (method.flags().has(AccessFlag.SYNCHRONIZED)) {
      ranges.set(0, MAX_CODE_BYTES);
    } else if (method.code().orElse(null) instanceof CodeAttribute code) {
      for (var range : code.exceptionHandlers()) {
        if (range.catchType().isEmpty() && unlocks(code, code.labelToBci(range.handler()))) {
          ranges.set(code.labelToBci(range.tryStart()), code.labelToBci(range.tryEnd()));
        }
      }
    }
    return ranges;
  }

  private static boolean unlocks(CodeAttribute code, int handler) {
    int end = 0;
    for (var element : code) {
      if (element instanceof Instruction step && (end += step.sizeInBytes()) > handler) {
        var called = step instanceof InvokeInstruction call && call.owner().asInternalName().endsWith("Lock") ? call.name().stringValue() : "";
        if (step.opcode() == Opcode.ATHROW || called.equals("readLock")) {
          return false;
        }
        if (step.opcode() == Opcode.MONITOREXIT || called.equals("unlock")) {
          return true;
        }
      }
    }
    return false;
  }
}
