package ninebark.deploy.simulation.consensus;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.Opcode;
import java.lang.classfile.Superclass;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.MonitorInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.lang.reflect.AccessFlag;
import java.security.ProtectionDomain;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import ninebark.deploy.simulation.SimulationAgent;

/**
 * Java agent that puts Ratis and the index under the control of a schedule, in addition to what
 * {@link SimulationAgent} does. It redirects calls to {@link SimulatedCalls}, replaces threads and
 * RocksDB, and inserts the points at which {@link Preemptions} may stop a thread.
 */
public final class ExplorerAgent implements ClassFileTransformer {
  private static final String THREAD = "java/lang/Thread";
  private static final String DAEMON = "org/apache/ratis/util/Daemon";
  private static final String ROCKS = "ninebark/metadata/rocks/RocksRowStore";
  private static final String FILE_ROWS = "ninebark/metadata/rocks/FileRowStore";
  private static final String OWN = "ninebark/deploy/simulation/consensus/";
  private static final ClassDesc FUTURE = ClassDesc.of("java.util.concurrent.CompletableFuture");
  private static final ClassDesc EXECUTOR = ClassDesc.of("java.util.concurrent.Executor");
  private static final ClassDesc CALLS = ClassDesc.ofInternalName(OWN + "SimulatedCalls");
  private static final ClassDesc SIMULATED_THREAD =
      ClassDesc.ofInternalName(OWN + "SimulatedThread");

  private static final Pattern REDIRECTED =
      Pattern.compile(
          "org/apache/ratis/(?!thirdparty|proto/).*|ninebark/(metadata/(raft|ratis|folder)|storagenode/file)/.*");

  /** The classes with state that several threads of a replica share. */
  private static final Pattern PREEMPTED =
      Pattern.compile(
          "org/apache/ratis/(grpc/server/GrpcLogAppender|server/(leader/LogAppenderBase"
              + "|raftlog/(RaftLog|RaftLogBase|segmented/SegmentedRaftLog(Worker)?)"
              + "|impl/(RaftServerImpl|ServerState|RoleInfo|LeaderElection|FollowerState"
              + "|LeaderStateImpl|StateMachineUpdater|SnapshotInstallationHandler)))(\\$.*)?"
              + "|ninebark/metadata/(ratis/.*|raft/\\w+/(RaftReplica|RatisStateMachine|RevertGuard"
              + "|LeaderCheck|ReplicaHistory|ReplicaResync|SelfRepairingIndex|PartitionReplica"
              + "|Checkpoints|LogPurge|DivergenceCheck)(\\$.*)?)");

  /** Calls that cannot be part of a race. Points before them would only dilute the others. */
  private static final Pattern CONSTANT =
      Pattern.compile(
          "<init>|access\\$.*|toString|values|ordinal|get(Member|Follower)?Id|get(State|Info|Role|Name|Log|RaftLog|Server|Follower|.*Metrics)");

  private static final ClassHierarchyResolver HIERARCHY =
      ClassHierarchyResolver.ofResourceParsing(ClassLoader.getSystemClassLoader())
          .cached(ConcurrentHashMap::new);

  /** The descriptors of the methods of {@link SimulatedCalls}, by the calls that they replace. */
  private final Map<String, MethodTypeDesc> replacements = new HashMap<>();

  private final Map<String, List<String>> synchronizedMethods = new ConcurrentHashMap<>();

  /** False if only the threads of Ratis are simulated, so that no {@link Schedule} is needed. */
  private final boolean explores;

  /** The agent for whole servers, with real files and RocksDB. */
  public static final class OnlyThreads {
    private static final Pattern REPLACED =
        Pattern.compile(
            "join|isAlive|new.*|onTimeout|orTimeout|delayedExecutor|tryRegister|create|print");

    private OnlyThreads() {}

    public static void premain(String jar, Instrumentation instrumentation)
        throws IOException, ReflectiveOperationException, UnmodifiableClassException {
      SimulationAgent.premain(jar, instrumentation);
      instrumentation.addTransformer(new ExplorerAgent(false));
    }
  }

  private ExplorerAgent(boolean explores) throws IOException {
    this.explores = explores;
    // Reflection would load the classes in the signatures before they can be changed.
    for (var method : ClassFile.of().parse(bytesOf(OWN + "SimulatedCalls")).methods()) {
      for (var all :
          method.findAttributes(java.lang.classfile.Attributes.runtimeInvisibleAnnotations())) {
        var owner =
            (java.lang.classfile.AnnotationValue.OfClass)
                all.annotations().getFirst().elements().getFirst().value();
        var type = method.methodTypeSymbol();
        replacements.put(key(owner.classSymbol(), method.methodName().stringValue(), type), type);
      }
    }
  }

  private static String key(ClassDesc owner, String name, MethodTypeDesc type) {
    return owner.descriptorString() + name + type.descriptorString();
  }

  public static void premain(String jar, Instrumentation instrumentation)
      throws IOException, ReflectiveOperationException, UnmodifiableClassException {
    SimulationAgent.premain(jar, instrumentation);
    instrumentation.addTransformer(new ExplorerAgent(true));
  }

  private static byte[] bytesOf(String name) throws IOException {
    try (var in = ClassLoader.getSystemResourceAsStream(name + ".class")) {
      return in.readAllBytes();
    }
  }

  @Override
  public byte[] transform(
      ClassLoader loader, String name, Class<?> redefined, ProtectionDomain domain, byte[] bytes) {
    if (loader == null || name == null) {
      return null;
    }
    try {
      if (explores && (name.equals(ROCKS) || name.equals(ROCKS + "$View"))) {
        return SimulationAgent.rename(bytesOf(name.replace(ROCKS, FILE_ROWS)), FILE_ROWS, ROCKS);
      }
      return REDIRECTED.matcher(name).matches() ? rewrite(name, bytes) : null;
    } catch (IOException | RuntimeException | LinkageError failure) {
      // The JVM would ignore the exception, and load the class as it is.
      new IllegalStateException("cannot rewrite " + name, failure).printStackTrace(System.out);
      Runtime.getRuntime().halt(2);
      return null;
    }
  }

  private byte[] rewrite(String name, byte[] bytes) {
    var files = ClassFile.of(ClassFile.ClassHierarchyResolverOption.of(HIERARCHY));
    boolean isPreempted = explores && PREEMPTED.matcher(name).matches();
    return files.transformClass(
        files.parse(bytes),
        (type, element) -> {
          if (element instanceof Superclass && name.equals(DAEMON)) {
            type.withSuperclass(SIMULATED_THREAD);
          } else if (element instanceof MethodModel method
              && name.endsWith("/RaftLogBase")
              && method.methodName().equalsString("toString")) {
            // It takes a lock, so a replay with logs would have another schedule.
            type.withMethodBody(
                method.methodName(),
                method.methodType(),
                ClassFile.ACC_PUBLIC,
                code -> code.loadConstant("log").areturn());
          } else if (element instanceof MethodModel method) {
            var place = name.substring(name.lastIndexOf('/') + 1) + "." + method.methodName();
            boolean hasPoints =
                isPreempted && !place.endsWith("<clinit>") && !place.endsWith("toString");
            type.transformMethod(
                method,
                MethodTransform.transformingCode(
                    (code, each) -> rewrite(code, each, place, hasPoints)));
          } else {
            type.with(element);
          }
        });
  }

  private void rewrite(CodeBuilder code, CodeElement element, String place, boolean hasPoints) {
    switch (element) {
      case NewObjectInstruction object when object.className().asInternalName().equals(THREAD) ->
          code.new_(SIMULATED_THREAD);
      case MonitorInstruction monitor when hasPoints && monitor.opcode() == Opcode.MONITORENTER -> {
        addPoint(code, place + " before a lock", true);
        code.with(monitor);
      }
      case InvokeInstruction call -> {
        if (hasPoints
            && PREEMPTED.matcher(call.owner().asInternalName()).matches()
            && !call.owner().asInternalName().endsWith("Builder")
            && !CONSTANT.matcher(call.name().stringValue()).matches()) {
          addPoint(code, place + " before " + call.name(), takesLock(call));
        }
        redirect(code, call);
      }
      default -> code.with(element);
    }
  }

  private boolean takesLock(InvokeInstruction call) {
    var name = call.name().stringValue();
    return name.endsWith("Lock")
        || synchronizedMethods
            .computeIfAbsent(call.owner().asInternalName(), ExplorerAgent::synchronizedMethodsOf)
            .contains(name);
  }

  private static List<String> synchronizedMethodsOf(String type) {
    try {
      return ClassFile.of().parse(bytesOf(type)).methods().stream()
          .filter(method -> method.flags().has(AccessFlag.SYNCHRONIZED))
          .map(method -> method.methodName().stringValue())
          .toList();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private static void addPoint(CodeBuilder code, String name, boolean isBeforeLock) {
    code.loadConstant(name)
        .loadConstant(isBeforeLock ? 1 : 0)
        .invokestatic(
            CALLS,
            "preempt",
            MethodTypeDesc.of(
                ConstantDescs.CD_void, ConstantDescs.CD_String, ConstantDescs.CD_boolean));
  }

  private void redirect(CodeBuilder code, InvokeInstruction call) {
    var name = call.name().stringValue();
    var owner =
        call.owner().asInternalName().equals(DAEMON)
            ? ClassDesc.ofInternalName(THREAD)
            : call.owner().asSymbol();
    var type =
        call.opcode() == Opcode.INVOKESTATIC
            ? call.typeSymbol()
            : call.typeSymbol().insertParameterTypes(0, owner);
    if (name.equals("<init>") && call.owner().asInternalName().equals(THREAD)) {
      code.invokespecial(SIMULATED_THREAD, name, call.typeSymbol());
    } else if (replacements.containsKey(key(owner, name, type))
        && (explores || OnlyThreads.REPLACED.matcher(name).matches())) {
      code.invokestatic(CALLS, name, type);
    } else if (owner.equals(FUTURE)
        && name.endsWith("Async")
        && !type.parameterList().contains(EXECUTOR)) {
      var withExecutor =
          call.typeSymbol().insertParameterTypes(call.typeSymbol().parameterCount(), EXECUTOR);
      code.invokestatic(CALLS, "commonPool", MethodTypeDesc.of(EXECUTOR))
          .invoke(call.opcode(), owner, name, withExecutor, false);
    } else {
      code.with(call);
    }
  }
}
