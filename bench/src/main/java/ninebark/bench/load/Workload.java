package ninebark.bench.load;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.bench.load.S3Steps.ObjectIdentifier;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The workloads of {@code ninebark bench s3}. */
@SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
public enum Workload {
  PUT(
      false,
      (plan, _, _) -> Script.endless(() -> plan.steps().put(LoadOperation.PUT, plan.newObject()))),
  GET(
      true,
      (plan, _, random) ->
          Script.endless(() -> plan.steps().get(LoadOperation.GET, plan.anyObject(random)))),
  STAT(true, (plan, _, random) -> Script.endless(() -> plan.steps().stat(plan.anyObject(random)))),
  /** Pages from random positions. */
  LIST(true, Workload::list),
  /** The whole listing, page by page. */
  WALK(true, (plan, _, _) -> new WalkScript(plan)),
  /** Ends when no prepared object is left. */
  DELETE(true, (plan, _, _) -> () -> delete(plan)),
  MIXED(true, MixedScript::new),
  MULTIPART(false, (plan, _, _) -> new MultipartScript(plan)),
  /** New versions of a few keys, with GET, HEAD and DELETE by version. */
  VERSIONED(false, (plan, _, random) -> new VersionedScript(plan, random)),
  RANGES(true, (plan, _, random) -> Script.endless(() -> range(plan, random))),
  /** PUT and GET with If-None-Match and If-Match, matching and not. */
  CONDITIONAL(false, (plan, _, _) -> new ConditionalScript(plan));

  /** Creates the requests of one worker. */
  private interface Scripts {
    Script of(WorkloadState plan, int worker, SplittableRandom random);
  }

  private final boolean prepared;
  private final Scripts scripts;

  Workload(boolean prepared, Scripts scripts) {
    this.prepared = prepared;
    this.scripts = scripts;
  }

  Script script(WorkloadState plan, int worker) {
    return scripts.of(plan, worker, new SplittableRandom(plan.seed() * 31 + worker));
  }

  /** Returns true if the workload needs prepared objects. */
  boolean prepared() {
    return prepared;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }

  static final class Converter implements ITypeConverter<Workload> {
    @Override
    public Workload convert(String text) {
      return Arrays.stream(values())
          .filter(workload -> workload.toString().equals(text))
          .findFirst()
          .orElseThrow(() ->
              new TypeConversionException(
                  "'" + text + "' is not a workload, expected one of " + List.of(values())));
    }
  }

  /** Returns a script that creates the prepared objects, each once. */
  static Script preparation(WorkloadState plan, AtomicLong next) {
    return () -> {
      long number = next.getAndIncrement();
      return number < plan.keys()
          ? Optional.of(plan.steps().put(LoadOperation.PUT, plan.objects().get(number)))
          : Optional.empty();
    };
  }

  private static Script list(WorkloadState plan, int worker, SplittableRandom random) {
    double last = Math.max(0, 1 - 1.05 * plan.maxKeys() / (double) Math.max(1, plan.keys()));
    return Script.endless(() -> {
      var after = plan.objects().keyAfter(random.nextDouble() * last);
      return plan.steps()
          .list(
              "start-after=" + LoadObjects.encode(after, false),
              plan.maxKeys(),
              (count, token) -> {});
    });
  }

  private static Optional<LoadStep> delete(WorkloadState plan) {
    long from = plan.nextDeleted().getAndAdd(plan.deleteBatch());
    long to = Math.min(plan.keys(), from + plan.deleteBatch());
    if (from >= to) {
      return Optional.empty();
    }
    if (plan.deleteBatch() == 1) {
      return Optional.of(plan.steps().delete(plan.objects().get(from)));
    }
    var batch = new ArrayList<ObjectIdentifier>();
    for (long number = from; number < to; number++) {
      batch.add(new ObjectIdentifier(plan.objects().get(number).key(), ""));
    }
    return Optional.of(plan.steps().deleteBatch(batch));
  }

  private static LoadStep range(WorkloadState plan, SplittableRandom random) {
    var object = plan.anyObject(random);
    long length = Math.min(plan.rangeBytes(), object.length());
    return plan.steps().getRange(object, random.nextLong(object.length() - length + 1), length);
  }

  private static final class WalkScript implements Script {
    private final WorkloadState plan;
    private String from = "";
    private long seen;

    WalkScript(WorkloadState plan) {
      this.plan = plan;
    }

    @Override
    public Optional<LoadStep> next() {
      var step = plan.steps().list(from, plan.maxKeys(), this::page);
      return Optional.of(
          new LoadStep(
              step.operation(),
              step.request(),
              answer -> {
                var result = step.check().apply(answer);
                if (result instanceof Result.Done && from.isEmpty()) {
                  long walked = seen;
                  seen = 0;
                  if (walked != plan.keys()) {
                    return new Result.Corrupt(
                        "a full listing returned " + walked + " keys, expected " + plan.keys());
                  }
                }
                return result;
              }));
    }

    private void page(int count, String token) {
      seen += count;
      from = token.isEmpty() ? "" : "continuation-token=" + LoadObjects.encode(token, false);
    }
  }

  /** Mixed operations. Each worker uses its own keys, so it always knows which objects exist. */
  private static final class MixedScript implements Script {
    private final WorkloadState plan;
    private final SplittableRandom random;
    private long[] live = new long[64];
    private int count;

    MixedScript(WorkloadState plan, int worker, SplittableRandom random) {
      this.plan = plan;
      this.random = random;
      for (long number = worker; number < plan.keys(); number += plan.workers()) {
        add(number);
      }
    }

    private void add(long number) {
      if (count == live.length) {
        live = Arrays.copyOf(live, count * 2);
      }
      live[count++] = number;
    }

    @Override
    public Optional<LoadStep> next() {
      var operation = count == 0 ? LoadOperation.PUT : plan.mix().pick(random);
      if (operation == LoadOperation.PUT) {
        long number = plan.nextNew().getAndIncrement();
        return Optional.of(
            plan.steps().put(LoadOperation.PUT, plan.objects().get(number), stored -> add(number)));
      }
      int place = random.nextInt(count);
      var object = plan.objects().get(live[place]);
      return Optional.of(
          switch (operation) {
            case GET -> plan.steps().get(LoadOperation.GET, object);
            case STAT -> plan.steps().stat(object);
            default -> {
              // Removed whatever the response, because a failed DELETE may have deleted the object.
              live[place] = live[--count];
              yield plan.steps().delete(object);
            }
          });
    }
  }

  private static final class MultipartScript implements Script {
    private final WorkloadState plan;
    private LoadObject object;
    private Optional<String> uploadId = Optional.empty();
    private final List<String> etags = new ArrayList<>();
    private boolean complete;

    MultipartScript(WorkloadState plan) {
      this.plan = plan;
      this.object = plan.newObject();
    }

    @Override
    public Optional<LoadStep> next() {
      if (complete) {
        start();
      }
      if (uploadId.isEmpty()) {
        return Optional.of(plan.steps().createUpload(object, id -> uploadId = Optional.of(id)));
      }
      long offset = etags.size() * plan.partBytes();
      if (offset < object.length() || etags.isEmpty()) {
        long length = Math.min(plan.partBytes(), object.length() - offset);
        return Optional.of(
            plan.steps()
                .uploadPart(
                    object,
                    uploadId.get(),
                    etags.size() + 1,
                    offset,
                    length,
                    answer -> etags.add(answer.etag())));
      }
      complete = true;
      return Optional.of(plan.steps().completeUpload(object, uploadId.get(), etags));
    }

    private void start() {
      object = plan.newObject();
      uploadId = Optional.empty();
      etags.clear();
      complete = false;
    }

    /** Leaves a failed upload to the clean-up and starts a new one. */
    @Override
    public void failed(LoadStep step) {
      start();
    }
  }

  private static final class VersionedScript implements Script {
    private static final int KEYS_PER_WORKER = 8;
    private static final int VERSION_LIMIT = 512;

    private record Version(LoadObject object, String id) {}

    private final WorkloadState plan;
    private final SplittableRandom random;
    private final long firstKey;
    private final List<Version> versions = new ArrayList<>();

    VersionedScript(WorkloadState plan, SplittableRandom random) {
      this.plan = plan;
      this.random = random;
      this.firstKey = plan.nextNew().getAndAdd(KEYS_PER_WORKER);
    }

    @Override
    public Optional<LoadStep> next() {
      int roll = versions.isEmpty() ? 0 : random.nextInt(100);
      if (roll < 40 && versions.size() < VERSION_LIMIT) {
        var object = plan.objects().get(firstKey + random.nextInt(KEYS_PER_WORKER));
        var step =
            plan.steps()
                .put(
                    LoadOperation.PUT_VERSION,
                    object,
                    answer -> versions.add(new Version(object, answer.versionId())));
        return Optional.of(
            new LoadStep(
                step.operation(),
                step.request(),
                answer ->
                    answer.status() == 200 && answer.versionId().isEmpty()
                        ? new Result.Failed(
                            "NoVersionId", "the response to a PUT has no version ID")
                        : step.check().apply(answer)));
      }
      int place = random.nextInt(versions.size());
      var version = versions.get(place);
      if (roll < 70) {
        return Optional.of(plan.steps().getVersion(version.object(), version.id()));
      }
      if (roll < 85) {
        return Optional.of(plan.steps().statVersion(version.object(), version.id()));
      }
      versions.set(place, versions.getLast());
      versions.removeLast();
      return Optional.of(plan.steps().deleteVersion(version.object(), version.id()));
    }
  }

  /**
   * For each new key: creates it, fails to create it a second time, reads it with both conditions,
   * and replaces it.
   */
  private static final class ConditionalScript implements Script {
    private final WorkloadState plan;
    private final ArrayDeque<LoadStep> steps = new ArrayDeque<>();

    ConditionalScript(WorkloadState plan) {
      this.plan = plan;
    }

    @Override
    public Optional<LoadStep> next() {
      if (steps.isEmpty()) {
        var object = plan.newObject();
        return Optional.of(
            plan.steps()
                .putIf(
                    LoadOperation.PUT_IF_ABSENT,
                    object,
                    "if-none-match",
                    "*",
                    answer -> follow(object, answer.etag())));
      }
      return Optional.of(steps.remove());
    }

    private void follow(LoadObject object, String etag) {
      var s3 = plan.steps();
      steps.add(s3.putRefused(object, "if-none-match", "*"));
      steps.add(s3.getIf(LoadOperation.GET_NOT_MODIFIED, object, "if-none-match", etag, 304));
      steps.add(s3.getIf(LoadOperation.GET_IF_MATCH, object, "if-match", etag, 200));
      steps.add(s3.putIf(LoadOperation.PUT_IF_MATCH, object, "if-match", etag, answer -> {}));
    }
  }
}
