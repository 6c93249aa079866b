package ninebark.deploy.simulation;

import java.io.IOException;
import java.lang.classfile.AnnotationValue;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.security.ProtectionDomain;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import ninebark.deploy.simulation.consensus.ExplorerAgent;

/**
 * Java agent for whole servers on simulated drives. In addition to the threads and clocks that
 * {@link ExplorerAgent.OnlyThreads} replaces, it redirects file operations to {@link MachineCalls},
 * and makes the method of each {@link RareBranch} count its calls.
 */
public final class ServerAgent implements ClassFileTransformer {
  private static final String CALLS = "ninebark/deploy/simulation/MachineCalls";
  private static final String NETTY_EXECUTOR = "io/netty/util/concurrent/GlobalEventExecutor";
  private static final Pattern REDIRECTED =
      Pattern.compile("org/apache/ratis/(?!thirdparty|proto/).*|ninebark/(?!deploy/simulation/).*");

  private static final ClassFile FILES =
      ClassFile.of(
          ClassFile.ClassHierarchyResolverOption.of(
              ClassHierarchyResolver.ofResourceParsing(ClassLoader.getSystemClassLoader())
                  .cached(ConcurrentHashMap::new)));

  /** The replaced methods as OWNER.NAME, and again with the descriptors of their replacements. */
  private final Set<String> replaced = new HashSet<>();

  private final List<RareBranch> branches = List.of(RareBranch.values());

  private ServerAgent() throws IOException {
    // Reflection would load the classes in the signatures before they can be changed.
    try (var in = ClassLoader.getSystemResourceAsStream(CALLS + ".class")) {
      for (var method : FILES.parse(in.readAllBytes()).methods()) {
        for (var all : method.findAttributes(Attributes.runtimeInvisibleAnnotations())) {
          var owner = all.annotations().getFirst().elements().getFirst().value();
          var name =
              ((AnnotationValue.OfString) owner).stringValue().replace('.', '/')
                  + "."
                  + method.methodName();
          replaced.add(name);
          replaced.add(name + method.methodType());
        }
      }
    }
  }

  public static void premain(String jar, Instrumentation instrumentation)
      throws IOException, ReflectiveOperationException, UnmodifiableClassException {
    ExplorerAgent.OnlyThreads.premain(jar, instrumentation);
    instrumentation.addTransformer(new ServerAgent());
  }

  @Override
  public byte[] transform(
      ClassLoader loader, String name, Class<?> redefined, ProtectionDomain domain, byte[] bytes) {
    if (NETTY_EXECUTOR.equals(name)) {
      return withoutThread(FILES.parse(bytes));
    }
    if (loader == null || name == null || !REDIRECTED.matcher(name).matches()) {
      return null;
    }
    try {
      var type = FILES.parse(bytes);
      var counted = branches.stream().filter(branch -> branch.type.equals(name)).toList();
      return counted.isEmpty() && !callsReplacedMethod(type) ? null : rewrite(type, counted);
    } catch (RuntimeException | LinkageError failure) {
      // The JVM would ignore the exception, and load the class as it is.
      new IllegalStateException("cannot rewrite " + name, failure).printStackTrace(System.out);
      Runtime.getRuntime().halt(2);
      return null;
    }
  }

  /** Netty reports the end of an event loop on a real thread, so its tasks run at once instead. */
  private static byte[] withoutThread(ClassModel executor) {
    return FILES.transformClass(
        executor,
        (changed, element) -> {
          if (element instanceof MethodModel method
              && method.methodName().equalsString("execute")) {
            changed.withMethodBody(
                method.methodName(),
                method.methodType(),
                ClassFile.ACC_PUBLIC,
                code ->
                    code.aload(1)
                        .invokeinterface(
                            ClassDesc.of(Runnable.class.getName()), "run", ConstantDescs.MTD_void)
                        .return_());
          } else {
            changed.with(element);
          }
        });
  }

  private boolean callsReplacedMethod(ClassModel type) {
    for (var constant : type.constantPool()) {
      if (constant instanceof MemberRefEntry member && replaced.contains(nameOf(member))) {
        return true;
      }
    }
    return false;
  }

  private static String nameOf(MemberRefEntry member) {
    return member.owner().asInternalName() + "." + member.name();
  }

  private byte[] rewrite(ClassModel type, List<RareBranch> counted) {
    return FILES.transformClass(
        type,
        (changed, element) -> {
          if (element instanceof MethodModel method) {
            var here = counted.stream().filter(one -> method.methodName().equalsString(one.method));
            changed.transformMethod(
                method, MethodTransform.transformingCode(rewriter(here.toList())));
          } else {
            changed.with(element);
          }
        });
  }

  private CodeTransform rewriter(List<RareBranch> counted) {
    return new CodeTransform() {
      @Override
      public void atStart(CodeBuilder code) {
        count(code, counted, Optional.empty());
      }

      @Override
      public void accept(CodeBuilder code, CodeElement element) {
        if (element instanceof InvokeInstruction call) {
          count(code, counted, Optional.of(call.name().stringValue()));
          redirect(code, call);
        } else {
          code.with(element);
        }
      }
    };
  }

  private void count(CodeBuilder code, List<RareBranch> counted, Optional<String> callee) {
    for (var branch : counted) {
      if (branch.callee.equals(callee)) {
        code.loadConstant(branches.indexOf(branch))
            .invokestatic(
                ClassDesc.of(RareBranch.class.getName()),
                "reach",
                MethodTypeDesc.of(ConstantDescs.CD_void, ConstantDescs.CD_int));
      }
    }
  }

  private void redirect(CodeBuilder code, InvokeInstruction call) {
    var type =
        call.opcode() == Opcode.INVOKESTATIC
            ? call.typeSymbol()
            : call.typeSymbol().insertParameterTypes(0, call.owner().asSymbol());
    if (replaced.contains(nameOf(call.method()) + type.descriptorString())) {
      code.invokestatic(ClassDesc.ofInternalName(CALLS), call.name().stringValue(), type);
    } else {
      code.with(call);
    }
  }
}
