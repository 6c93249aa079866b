package ninebark.deploy.growth;

import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_String;
import static java.lang.constant.ConstantDescs.CD_int;
import static java.lang.constant.ConstantDescs.CD_void;

import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.attribute.StackMapTableAttribute;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.NewPrimitiveArrayInstruction;
import java.lang.classfile.instruction.NewReferenceArrayInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import ninebark.deploy.fixture.InstrumentingLoader;

/**
 * Loads Ninebark's classes a second time, with calls of {@link Probes} and {@link Turns} inserted.
 * So the test of growth runs the real store, and no product code knows of the test.
 *
 * <p>Loops inside the JDK are not counted, unless they call Ninebark's code for each element. The
 * codecs are not counted either, because their work follows the bytes, which are.
 */
final class CountingLoader extends InstrumentingLoader {
  /** The classes that the test and the store have in common. */
  private static final Pattern SHARED =
      Pattern.compile(
          "(?!ninebark\\.).*|ninebark\\.erasure\\..*"
              + "|.*\\.growth\\.(Probes|Turns|Counts|Measurement|Dimension|Findings)(\\$.*)?");

  /** The test bed itself, whose steps are not those of the store. */
  private static final Pattern UNCOUNTED =
      Pattern.compile(".*\\.(growth|fixture|fuzz)\\..*|.*\\.(Computed|Aged)\\w+(\\$.*)?");

  private static final Set<String> ITERATOR_MOVES =
      Set.of(
          "org/rocksdb/RocksIterator.seekToFirst",
          "org/rocksdb/RocksIterator.seekToLast",
          "org/rocksdb/RocksIterator.next",
          "org/rocksdb/RocksIterator.prev",
          "org/rocksdb/RocksIterator.seek",
          "org/rocksdb/RocksIterator.seekForPrev");

  /** The code for which a test lets time pass. Elsewhere, that would look like a stalled device. */
  private static final Predicate<String> SCHEDULERS =
      Pattern.compile("ninebark/(lifecycle|metadata/snapshot|metadata/time)/.*").asMatchPredicate();

  private static final String LOOP = "ninebark/storagenode/background/BackgroundLoop";
  private static final String ROUNDS = "ninebark/storagenode/background/WorkerRounds";
  private static final String DATA = "ninebark/deploy/process/StoreData";
  private static final ClassDesc PROBES = ClassDesc.of(Probes.class.getName());
  private static final ClassDesc TURNS = ClassDesc.of(Turns.class.getName());
  private static final MethodTypeDesc NO_ARGUMENTS = MethodTypeDesc.of(CD_void);
  private static final MethodTypeDesc ONE_NUMBER = MethodTypeDesc.of(CD_void, CD_int);

  /** The assumed size of an object. An array counts one byte for each element. */
  private static final int OBJECT_BYTES = 32;

  /** The inserted code has no branches, so the stack maps are copied instead of computed. */
  private final ClassFile files = ClassFile.of(ClassFile.StackMapsOption.DROP_STACK_MAPS);

  CountingLoader(Path replacements) {
    super(replacements);
  }

  @Override
  protected boolean isShared(String name) {
    return SHARED.matcher(name).matches();
  }

  @Override
  protected byte[] instrument(String name, byte[] original) {
    return UNCOUNTED.matcher(name).matches() ? original : withProbes(original);
  }

  private byte[] withProbes(byte[] bytes) {
    var type = files.parse(bytes);
    var owner = type.thisClass().asInternalName();
    return files.transformClass(
        type,
        (builder, element) -> {
          if (element instanceof MethodModel method && method.code().isPresent()) {
            builder.transformMethod(
                method,
                (changed, part) -> {
                  if (part instanceof CodeModel code) {
                    var name = owner + "." + method.methodName().stringValue();
                    changed.transformCode(code, new Insertion(name, code));
                  } else {
                    changed.with(part);
                  }
                });
          } else {
            builder.with(element);
          }
        });
  }

  /** Inserts the calls into one method. */
  private static final class Insertion implements CodeTransform {
    private final String method;
    private final CodeModel original;
    private final Set<Label> passed = new HashSet<>();

    Insertion(String method, CodeModel original) {
      this.method = method;
      this.original = original;
    }

    @Override
    public void atStart(CodeBuilder code) {
      // A class is initialized in the first store only.
      if (!method.endsWith(".<clinit>")) {
        code.invokestatic(PROBES, "step", NO_ARGUMENTS);
      }
      if (method.equals(ROUNDS + ".attempt")) {
        code.aload(0)
            .invokevirtual(ClassDesc.ofInternalName(ROUNDS), "name", MethodTypeDesc.of(CD_String))
            .invokestatic(TURNS, "beforeRound", MethodTypeDesc.of(CD_void, CD_String));
      }
    }

    @Override
    public void accept(CodeBuilder code, CodeElement element) {
      switch (element) {
        case LabelTarget target -> {
          passed.add(target.label());
          code.with(element);
        }
        case BranchInstruction branch when passed.contains(branch.target()) ->
            code.invokestatic(PROBES, "step", NO_ARGUMENTS).with(element);
        case NewObjectInstruction _ ->
            code.with(element)
                .loadConstant(OBJECT_BYTES)
                .invokestatic(PROBES, "allocated", ONE_NUMBER);
        case NewPrimitiveArrayInstruction _, NewReferenceArrayInstruction _ ->
            code.dup().invokestatic(PROBES, "allocated", ONE_NUMBER).with(element);
        case InvokeInstruction call -> call(code, call);
        case ReturnInstruction _ when method.equals(ROUNDS + ".<init>") ->
            code.aload(0)
                .invokestatic(TURNS, "created", MethodTypeDesc.of(CD_void, CD_Object))
                .with(element);
        case FieldInstruction field
            when field.opcode() == Opcode.PUTFIELD
                && field.owner().asInternalName().equals(DATA)
                && field.name().equalsString("disks") ->
            code.invokestatic(PROBES, "disks", MethodTypeDesc.of(CD_Object, CD_Object))
                .checkcast(field.typeSymbol())
                .with(element);
        case StackMapTableAttribute _ -> {}
        default -> code.with(element);
      }
    }

    private void call(CodeBuilder code, InvokeInstruction call) {
      var called = call.owner().asInternalName() + "." + call.name().stringValue();
      var result = call.typeSymbol().returnType();
      // The search behind a run of deleted rows moves its iterator through a method reference.
      if (ITERATOR_MOVES.contains(called)
          || (method.contains("/RocksCursor$") && called.endsWith("/Consumer.accept"))) {
        code.invokestatic(PROBES, "row", NO_ARGUMENTS)
            .invokestatic(PROBES, "beforeMove", NO_ARGUMENTS)
            .with(call)
            .invokestatic(PROBES, "afterMove", NO_ARGUMENTS);
      } else if (called.equals("org/rocksdb/RocksIterator.value") && result.equals(CD_int)) {
        code.with(call).dup().invokestatic(PROBES, "allocated", ONE_NUMBER);
      } else if (called.equals("org/rocksdb/RocksDB.get")) {
        code.invokestatic(PROBES, "row", NO_ARGUMENTS).with(call).dup();
        code.invokestatic(
            PROBES, result.isArray() ? "value" : "allocated", MethodTypeDesc.of(CD_void, result));
      } else if (called.equals("java/nio/channels/FileChannel.read") && result.equals(CD_int)) {
        code.with(call).dup().invokestatic(PROBES, "fileBytes", ONE_NUMBER);
      } else if (called.equals("java/time/InstantSource.system")) {
        code.invokestatic(PROBES, "clock", call.typeSymbol());
      } else if (called.equals("java/lang/System.nanoTime") && SCHEDULERS.test(method)) {
        code.invokestatic(PROBES, "nanoTime", call.typeSymbol());
      } else if (method.startsWith(LOOP + ".") && call.name().equalsString("sleep")) {
        code.invokestatic(TURNS, "afterRound", call.typeSymbol());
      } else if (called.endsWith("/Activity.isIdle")) {
        // The test decides when a worker has its turn.
        code.pop().iconst_0();
      } else if (method.equals(LOOP + ".start") && called.equals("java/lang/Thread.start")) {
        code.dup()
            .invokestatic(TURNS, "starting", MethodTypeDesc.of(CD_void, call.owner().asSymbol()))
            .with(call);
      } else {
        code.with(call);
      }
    }

    @Override
    public void atEnd(CodeBuilder code) {
      original
          .findAttribute(Attributes.stackMapTable())
          .ifPresent(frames -> code.with(StackMapTableAttribute.of(frames.entries())));
    }
  }
}
